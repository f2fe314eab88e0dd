//! Files, links, and browser storage from release `ea33b4f0` still open. That release created these
//! recordings, so never regenerate them.

use driver::{Outcome, Page, Site, Window, stories};
use serde_json::{Value, json};

macro_rules! recorded {
    ($name:literal) => {
        include_str!(concat!("../../recorded/0.3.0-pre/", $name))
    };
}

const WALKTHROUGH_TITLE: &str = "Week 3: <b>Raft</b> & Вибори";

/// Fills the storage from Playwright's `storageState`. That has no session storage, so the tab gets
/// its run as that release wrote it there.
const RESTORE_STORAGE: &str = "const [{ origins: [state] }, done] = arguments;
    for (const { name, value } of state.localStorage) localStorage.setItem(name, value);
    const runs = state.indexedDB[0].stores[0].records.map(record => record.value);
    const { id, line } = runs.find(run => run.name === 'Takeover');
    sessionStorage.setItem('kvorum-run', `${id} ${line} `);
    const open = indexedDB.open('kvorum', 1);
    open.onupgradeneeded = () => {
        const store = open.result.createObjectStore('runs', { keyPath: 'id' });
        runs.forEach(run => store.put(run));
    };
    open.onsuccess = () => done(open.result.close());";

/// Whether the Data view shows this value of `city` as applied on n2.
const N2_HAS_CITY: &str = "(data, value) => [...data.querySelectorAll('tbody tr')].some(row =>
    row.cells[0].textContent === 'city'
        && row.cells[2].querySelector('[data-state=applied]')?.textContent.includes(value))";

fn url_fragment(link: &str) -> &str {
    &link.trim()[link.find('#').expect("a fragment")..]
}

async fn assert_shows_recorded_run(page: &Page) -> Outcome {
    page.wait_for_text_in("timer", "Cluster time", "0.498").await?;
    page.wait_for_text_in("group", "n1", "Down").await?;
    page.wait_for_text_in("list", "The cluster now", "Leader n2").await?;
    page.wait_for_stored_value(2, "color = blue").await?;
    // A card may have room for only the key that was used last.
    page.click("button", "Data").await?;
    page.wait_for_js_on_element("the city on n2", ("main", "Data"), N2_HAS_CITY, json!("Київ"))
        .await?;
    page.click("button", "Data").await?;
    assert_eq!(stories::read_share_dialog(page).await?.1, "bc862c40112240b8");
    Ok(())
}

#[tokio::test]
async fn browser_storage_from_an_earlier_release_is_fully_restored() -> Outcome {
    let site = Site::start().await;
    let state = recorded!("browser-storage.json");
    let story = async |page: &Page| {
        page.driver()
            .execute_async(RESTORE_STORAGE, vec![serde_json::from_str::<Value>(state)?])
            .await?;
        page.load_url(&site.url()).await?;

        // The tab reopens in *Code* mode, with its run.
        page.find("region", "Code").await?;
        page.click("button", "Code").await?;
        assert_shows_recorded_run(page).await?;

        // The other saved runs are listed.
        page.press_keys("r").await?;
        for name in
            ["5 nodes, seed 7", "5 nodes, seed 554679", "5 nodes, seed 42", "1 node, seed 1"]
        {
            page.find("button", &format!("Open {name}")).await?;
        }
        page.click("button", "Close").await?;

        // The talk and the progress on challenges and the assignment are kept.
        page.click("button", "Lessons").await?;
        page.wait_for_text_in("dialog", "Lessons and challenges", WALKTHROUGH_TITLE).await?;
        page.wait_for_text_in("dialog", "Lessons and challenges", "1 of 19 challenges").await?;
        page.click("tab", "Homework").await?;
        page.click("button", "My assignment").await?;
        page.wait_for_text_in("dialog", "Week 3: elections", "1 of 4").await?;
        page.wait_for_text_in("dialog", "Week 3: elections", "step 5 of 10").await?;
        page.click("button", "Close").await?;

        // So is the class's question.
        page.click("button", "Lessons").await?;
        page.click("tab", "For teachers").await?;
        page.click("button", "Class…").await?;
        page.wait_for_text_in("dialog", "Class", "Of five nodes, how many may fail?").await?;

        // The first exercise still has its draft.
        page.load_url(&format!("{}?stage=1", site.url())).await?;
        let has_draft =
            "() => document.querySelector('code-editor')?.value?.startsWith('// My draft: Größe')";
        page.wait_for_js("the draft", has_draft, &[]).await?;
        Ok(())
    };
    Window::LAPTOP.open_at(&site.blank_page_url(), story).await
}

#[tokio::test]
async fn files_and_links_from_an_earlier_release_still_open() -> Outcome {
    let story = async |page: &Page| {
        // A run opens from a file and from a link.
        page.drop_files(&[("run.kvorum", recorded!("run.kvorum"))]).await?;
        assert_shows_recorded_run(page).await?;
        page.open_app(&format!("?paused{}", url_fragment(recorded!("run.link.txt")))).await?;
        assert_shows_recorded_run(page).await?;

        // A talk opens from a link and from a file.
        page.open_app(&format!("?step=6&speed=2000{}", url_fragment(recorded!("talk.link.txt"))))
            .await?;
        page.wait_for_text_in("region", "Guide", WALKTHROUGH_TITLE).await?;
        page.wait_for_text_in("region", "Guide", "Step 6 of 6").await?;
        page.wait_for_text_in("timer", "Cluster time", "2.007").await?;
        page.wait_for_text_in("list", "The cluster now", "Leader n1").await?;
        page.wait_for_stored_value(1, "city = Київ").await?;
        page.open_app("?speed=2000").await?;
        page.drop_files(&[("talk.kvorum", recorded!("talk.kvorum"))]).await?;
        page.wait_for_text_in("region", "Guide", "n/2 < votes && votes > 2").await?;

        // An assignment opens from a link.
        page.open_app(&format!("?paused{}", url_fragment(recorded!("assignment.link.txt"))))
            .await?;
        for expected in [
            "Due Friday",
            WALKTHROUGH_TITLE,
            "First election",
            "A quiet election",
            "Two nodes believe they lead",
        ] {
            page.wait_for_text_in("dialog", "Week 3: elections", expected).await?;
        }

        // Its submissions can be graded.
        page.open_app("?seed=2&paused").await?;
        let passed = ("answer-passed.txt", recorded!("answer-passed.txt"));
        page.drop_files(&[passed, ("answer-failed.txt", recorded!("answer-failed.txt"))]).await?;
        for expected in ["Zoë Müller", "=SUM(1,2)", "not reached: Two nodes believe that they lead"]
        {
            page.wait_for_text_in("dialog", "Grade submissions", expected).await?;
        }
        Ok(())
    };
    Window::LAPTOP.open("?seed=1&paused", story).await
}
