//! Opens the ports of a server for this machine's browser, and then serves a cluster on them.

use std::net::Ipv4Addr;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::Result;
use kvorum_process::live::LiveStore;
use kvorum_server::{Audience, DataFolder, Listeners, Site, Token};

use super::{PageArgs, ServeOptions, find_app, open_browser};
use crate::commands::store::StoreAccess;
use crate::output::inform;
use crate::system::ports::{PortFlag, listen};
use crate::system::shutdown;

/// A server that has bound its ports but isn't serving yet. Create it before starting a real
/// cluster, because a port may turn out to be taken.
pub(super) struct PageServer<'a> {
    pub(super) site: Site,
    pub(super) listeners: Listeners,
    pub(super) address: String,
    /// How to connect to the store's own address, if it has one.
    store_instructions: Option<String>,
    /// How to open the app, if its port needs a secret.
    link_instructions: Option<String>,
    options: &'a ServeOptions,
}

impl<'a> PageServer<'a> {
    pub(super) async fn bind(args: &'a PageArgs, embedded_app: &[u8]) -> Result<Self> {
        Self::bind_port(args.port, &args.options, embedded_app).await
    }

    /// Like [`Self::bind`], but also binds the store's address, if there is one, and arranges for a
    /// graceful shutdown. `data` is the built-in store's data folder.
    pub(super) async fn bind_store(
        args: &'a PageArgs,
        access: StoreAccess<'_>,
        data: Option<&Path>,
        embedded_app: &[u8],
    ) -> Result<Self> {
        let StoreAccess { address: store, token, is_protected, .. } = access;
        let port = store.as_ref().map_or(args.port, |store| store.app_port(args.port));
        let bound_store = match store {
            Some(store) => Some(store.bind(data).await?),
            None => None,
        };

        let mut server = Self::bind_port(port, &args.options, embedded_app).await?;
        (server.listeners.store, server.store_instructions) = bound_store.unzip();
        server.listeners.stop = Box::pin(shutdown::requested()?);
        if is_protected {
            server.protect_app_port(token)?;
        }
        Ok(server)
    }

    /// The link gets a token of its own, so that the user's token never appears in a log.
    fn protect_app_port(&mut self, token: Option<Token>) -> Result<()> {
        let link_token = Token::generate()?;
        let mut instructions = format!(
            "To open the app, use this link (don't share it):\n  {}/#host={}",
            self.address,
            link_token.secret()
        );
        if token.is_none() {
            instructions += "\nHTTP clients need the text after `#host=` as their bearer token. To \
                choose one that lasts, use --token-file.";
        }

        self.link_instructions = Some(instructions);
        self.listeners.page_tokens = token.into_iter().chain([link_token]).collect();
        Ok(())
    }

    async fn bind_port(port: u16, options: &'a ServeOptions, embedded_app: &[u8]) -> Result<Self> {
        let site = find_app(options.page.as_deref(), embedded_app)?;
        let listener = listen((Ipv4Addr::LOCALHOST, port).into(), PortFlag::Port).await?;
        let address = format!("http://localhost:{}", listener.local_addr()?.port());
        let listeners = listener.into();
        Ok(Self {
            site,
            listeners,
            address,
            store_instructions: None,
            link_instructions: None,
            options,
        })
    }

    /// Opens the app in a browser. If the store has its own address, this prints that address
    /// instead, because an open app would slow down other machines' requests. It doesn't open a
    /// link with a token either, because other users could see it in the browser's command line.
    fn announce(&self) {
        for instructions in self.link_instructions.iter().chain(&self.store_instructions) {
            inform!("{instructions}");
        }
        if self.link_instructions.is_none() && self.store_instructions.is_none() {
            open_browser(&self.address, self.options);
        }
    }

    pub(super) async fn serve_simulated_cluster(
        self,
        data: Option<DataFolder>,
    ) -> Result<ExitCode> {
        self.announce();
        kvorum_server::serve(self.listeners, Audience::Own(self.site), data).await?;
        Ok(ExitCode::SUCCESS)
    }

    pub(super) async fn serve_real_cluster(self, cluster: Arc<dyn LiveStore>) -> Result<ExitCode> {
        self.announce();
        kvorum_server::serve_live(self.listeners, self.site, cluster).await?;
        Ok(ExitCode::SUCCESS)
    }
}
