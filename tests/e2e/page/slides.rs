//! A remote steps through the slides in a plain page that has `slides.js`.

use driver::{Outcome, Page, Site, Window};
use serde_json::json;
use thirtyfour::{By, Key};

/// Builds a deck that shows one section at a time, and that has the app's URL as its argument.
/// `where()` names the section and the step, and `keys` lists the other keys that the deck got.
const DECK: &str = "const app = arguments[0];
    const frame = query =>
        `<iframe src='${app}?embed=slide&${query}' width=640 height=360></iframe>`;
    const slides = ['One', frame('logs=1/1/1&step=2&to=3'), 'Three', frame('lesson=safety&step=6')];
    document.body.innerHTML = slides.map(html => `<section hidden>${html}</section>`).join('');

    let index = 0;
    const sections = document.querySelectorAll('section');
    const show = () => sections.forEach((section, other) => section.hidden = other !== index);
    window.keys = [];
    document.addEventListener('keydown', event => {
        const move = { PageDown: 1, PageUp: -1 }[event.key];
        if (move) index += move; else keys.push(event.key);
        event.preventDefault();
        show();
    });
    show();

    window.where = () => {
        const inside = sections[index].querySelector('iframe')?.contentDocument;
        const step = inside?.querySelector('[data-step]')?.dataset.step;
        return `${index + 1}${inside ? `.${step}` : ''}`;
    };
    const script = Object.assign(document.createElement('script'), { src: `${app}slides.js` });
    script.onload = arguments[1];
    document.head.append(script);";

async fn wait_until_at(page: &Page, place: &str) -> Outcome {
    page.wait_for_js(place, "place => where() === place", &[json!(place)]).await?;
    Ok(())
}

async fn press_and_expect(page: &Page, key: Key, places: &[&str]) -> Outcome {
    for place in places {
        page.press_keys(key.clone()).await?;
        wait_until_at(page, place).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_remote_steps_through_the_slides_of_a_plain_page_and_nobody_else_can() -> Outcome {
    let site = Site::start().await;
    let scenario = async |page: &Page| {
        page.load_url(&site.blank_page_url()).await?;
        page.driver().execute_async(DECK, vec![json!(site.url())]).await?;

        // Only the slide that comes next is loaded in advance.
        let has_loaded = "index => !!frames[index].document.querySelector('.page')";
        page.wait_for_js("the first slide", has_loaded, &[json!(0)]).await?;
        assert_eq!(page.run_js(&format!("return ({has_loaded})(1)")).await?, false);

        // Forward into a slide, and out of it after a click has given it the keyboard.
        press_and_expect(page, Key::PageDown, &["2.2"]).await?;
        page.driver().find(By::Css("iframe")).await?.click().await?;
        assert_eq!(page.run_js("return document.activeElement.tagName").await?, "IFRAME");
        press_and_expect(page, Key::PageDown, &["2.3", "3", "4.6"]).await?;

        // The remote's other keys reach the deck too.
        page.driver().find(By::Css("section:last-child iframe")).await?.click().await?;
        page.press_keys(Key::Escape + "b").await?;
        page.wait_for_js("the other keys", "() => keys.join() === 'Escape,b'", &[]).await?;

        // Another frame can't send commands, and the parent has no others than these.
        let send_commands = "const done = arguments[0];
            const slide = frames[1];
            const other = document.body.appendChild(document.createElement('iframe')).contentWindow;
            other.eval(`for (const _ of [1, 2, 3]) parent[1].postMessage({ kvorum: 'next' }, '*')`);
            for (const kvorum of ['end', 'hide', 'kill n1']) slide.postMessage({ kvorum }, '*');
            addEventListener('message', ({ data }) => data.kvorum === 'stepped' && done(data));
            slide.postMessage({ kvorum: 'back' }, '*');";
        let response = page.driver().execute_async(send_commands, Vec::new()).await?;
        assert_eq!(response.json(), &json!({ "kvorum": "stepped", "hasMoved": false }));

        // Quick presses are all counted, and a slide that's entered backward shows its last step.
        page.press_keys(Key::PageUp + Key::PageUp + Key::PageUp).await?;
        wait_until_at(page, "2.2").await?;
        press_and_expect(page, Key::PageUp, &["1"]).await?;

        assert_eq!(page.run_js("return localStorage.length + sessionStorage.length").await?, 0);
        let lesson_text = page.run_js("return frames[1].document.body.textContent").await?;
        assert!(!lesson_text.to_string().contains("storage"), "{lesson_text}");
        Ok(())
    };
    Window::LAPTOP.with_site(scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_press_goes_to_the_embed_that_the_presenter_is_working_in() -> Outcome {
    const TWO_EMBEDS: &str = "const app = arguments[0];
        document.body.innerHTML =
            `<iframe src='${app}?embed=slide&logs=1/1/1&to=3' width=640 height=360></iframe>`.repeat(2);
        window.where = () => Array.from(frames, ({ document }) =>
            document.querySelector('[data-step]')?.dataset.step).join(' and ');
        const script = Object.assign(document.createElement('script'), { src: `${app}slides.js` });
        script.onload = arguments[1];
        document.head.append(script);";

    let site = Site::start().await;
    let scenario = async |page: &Page| {
        page.load_url(&site.blank_page_url()).await?;
        page.driver().execute_async(TWO_EMBEDS, vec![json!(site.url())]).await?;
        wait_until_at(page, "1 and 1").await?;
        press_and_expect(page, Key::PageDown, &["2 and 1"]).await?;

        page.driver().find(By::Css("iframe:last-child")).await?.click().await?;
        press_and_expect(page, Key::PageDown, &["2 and 2"]).await?;

        // At its first step, the second embed hands the remote back to the first.
        press_and_expect(page, Key::PageUp, &["2 and 1", "1 and 1"]).await?;
        press_and_expect(page, Key::PageDown, &["2 and 1", "3 and 1", "3 and 2"]).await
    };
    Window::LAPTOP.with_site(scenario).await
}
