//! Tests that the app starts on any web host, and explains the problem when it can't.

use axum::http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use driver::{HoldMode, Outcome, Page, Site, Window};

const INSTALL_GUIDE: &str = include_str!("../../../docs/install.md");

/// Checks that the page doesn't start, and that its alert contains each of these texts.
async fn assert_startup_alert(window: Window, site: &Site, texts: &[&str]) -> Outcome {
    window
        .open_at(&site.blank_page_url(), async |page| {
            page.load_url(&site.url()).await?;
            page.wait_for_text(texts[0]).await?;

            let alert =
                page.run_js("return document.querySelector('[role=alert]').innerText").await?;
            let alert = alert.as_str().unwrap_or_default();
            assert!(texts.iter().all(|text| alert.contains(text)), "{alert}");
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_app_starts_from_a_subfolder_and_requests_nothing_from_other_origins() -> Outcome {
    let site = Site::start().await;
    Window { records_requests: true, ..Window::LAPTOP }
        .open_at(&site.url(), async |page| {
            page.find("heading", "Kvorum").await?;
            assert_eq!(page.driver().title().await?, "Kvorum");
            let loading_message = page.run_js("return document.getElementById('boot')").await?;
            assert!(loading_message.is_null(), "the loading line is gone once Kvorum draws");

            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            let requests = page.take_requested_urls().await?;
            assert!(requests.iter().any(|url| url.ends_with(".wasm")), "{requests:?}");
            for url in requests {
                let is_own_resource = url.starts_with(site.origin()) || url.starts_with("data:");
                assert!(is_own_resource, "the page asked for {url}");
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_failed_download_advises_checking_the_connection() -> Outcome {
    let init_script = "window.fetch = () => Promise.reject(new TypeError('Failed to fetch'));";
    let offline = Window { init_script, ..Window::LAPTOP };

    let texts = ["Kvorum could not be loaded. Check the connection", "reload the page"];
    assert_startup_alert(offline, &Site::start().await, &texts).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_alert_names_a_file_that_is_missing_or_served_incorrectly() -> Outcome {
    for (site, reason) in [
        (
            Site::start_without_files(".wasm").await,
            ".wasm isn't available on this site (status 404)",
        ),
        (Site::start_with_fallback(".wasm").await, ".wasm is damaged, or the site sent another"),
        (Site::start_holding_files("page-", HoldMode::NotFound).await, ".js isn't available"),
        (Site::start_without_files(".css").await, ".css isn't available"),
        (Site::start_with_fallback(".css").await, ".css is served as text/html"),
    ] {
        assert_startup_alert(Window::LAPTOP, &site, &[reason, "Reload the page"]).await?;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_404_for_the_second_download_is_reported_as_a_missing_file() -> Outcome {
    let site = Site::start_holding_files("kvorum-later", HoldMode::NotFound).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.load_url(&format!("{}?lesson=split-vote", site.url())).await?;
            page.wait_for_text("One of its files is missing from this site").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_alert_names_the_directive_that_the_content_security_policy_lacks() -> Outcome {
    for (policy, missing) in [
        ("default-src 'self'", "script-src 'self' 'wasm-unsafe-eval'"),
        ("default-src 'self' 'wasm-unsafe-eval'", "style-src-attr 'unsafe-inline'"),
        ("connect-src 'none'", "connect-src 'self'"),
        ("style-src 'unsafe-inline'", "style-src 'self'"),
    ] {
        let site = Site::start_with_header("/", CONTENT_SECURITY_POLICY, policy).await;
        assert_startup_alert(Window::LAPTOP, &site, &[missing, "Content-Security-Policy"]).await?;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_app_runs_under_the_content_security_policy_in_the_install_guide() -> Outcome {
    let policy =
        INSTALL_GUIDE.lines().find_map(|line| line.strip_prefix("    Content-Security-Policy: "));
    let policy = policy.expect("the guide shows a policy");
    let site = Site::start_with_header("", CONTENT_SECURITY_POLICY, policy).await;

    Window::LAPTOP
        .open_at(&format!("{}?seed=5&speed=1000&mode=code", site.url()), async |page| {
            page.wait_for_report("No violations so far").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_page_whose_scripts_never_run_says_what_to_check() -> Outcome {
    for site in [
        Site::start_with_header(".js", CONTENT_TYPE, "text/plain").await,
        Site::start_with_header("/", CONTENT_SECURITY_POLICY, "script-src 'none'").await,
    ] {
        Window::LAPTOP
            .open_at(&site.blank_page_url(), async |page| {
                page.load_url(&site.url()).await?;
                page.wait_for_text("serves .js files as text/javascript").await?;
                Ok(())
            })
            .await?;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_browser_without_a_needed_feature_is_called_too_old() -> Outcome {
    let site = Site::start().await;
    for init_script in [
        "CSS.supports = (...query) => !query.join().includes('light-dark');",
        "delete HTMLElement.prototype.popover;",
    ] {
        let old_browser = Window { init_script, ..Window::LAPTOP };
        assert_startup_alert(old_browser, &site, &["This browser is too old"]).await?;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_browser_without_webassembly_is_told_which_setting_to_change() -> Outcome {
    let locked_down = Window { init_script: "delete window.WebAssembly;", ..Window::LAPTOP };

    let texts = ["Kvorum needs WebAssembly", "Lockdown Mode, turn it off for this site"];
    assert_startup_alert(locked_down, &Site::start().await, &texts).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn forms_work_in_a_sandbox_that_does_not_allow_them() -> Outcome {
    let site = Site::start().await;
    let add_frame = format!(
        "document.body.innerHTML = `<iframe sandbox='allow-scripts allow-same-origin'
            src='{}?practice=vote' width=1200 height=700></iframe>`",
        site.url()
    );
    // The driver only searches the outer page.
    let in_frame = |script: &str| {
        format!("const frame = document.querySelector('iframe').contentDocument; {script}")
    };

    let scenario = async |page: &Page| {
        page.run_js(&add_frame).await?;

        // An empty answer is rejected with a prompt, which shows that the form was submitted.
        let check_answer = in_frame(
            "frame.querySelector('.practice-actions [type=submit]')?.click();
             return Boolean(frame.querySelector('.practice-foot .problem')?.innerText)",
        );
        page.wait_for("a response to the answer", async || {
            Ok(page.run_js(&check_answer).await? == true)
        })
        .await?;
        Ok(())
    };
    Window::LAPTOP.open_at(&site.blank_page_url(), scenario).await
}
