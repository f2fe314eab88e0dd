//! Tests logging in to etcd, and the certificates that `etcdctl` accepts.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Command;
use std::{env, fs};

use base64ct::{Base64, Encoding};
use kvorum_process::system::supervisor::Process;
use serde_json::{Value, json};
use tempfile::TempDir;
use test_server::Client;

use crate::revisions::commit;
use crate::servers::{Member, Server, app_folder, free_address, kvorum, start_quietly, wait_until};

pub(crate) const PASSWORD: &str = "open sesame";

const P256: &str = "-newkey ec -pkeyopt ec_paramgen_curve:P-256";
const P521: &str = "-newkey ec -pkeyopt ec_paramgen_curve:P-521";
const RSA_1024: &str = "-newkey rsa:1024";

/// A permission for one key, or for a prefix if `key` ends with a slash.
pub(crate) fn permission(kind: &str, key: &str) -> Value {
    let end = key.strip_suffix('/').map(|stem| format!("{stem}0")).unwrap_or_default();
    let [key, end] = [key, &end].map(|text| Base64::encode_string(text.as_bytes()));
    json!({ "permType": kind, "key": key, "range_end": end })
}

/// Turns on authentication, with the users `root` and `app`.
fn enable_authentication(etcd: SocketAddr, app_permissions: &[Value]) {
    let mut etcd = Client::new(etcd);
    let mut post = |path, body: Value| {
        etcd.fetch_ok(&format!("POST /v3/auth/{path}"), &body.to_string());
    };
    for name in ["root", "app"] {
        post("user/add", json!({ "name": name, "password": PASSWORD }));
        post("role/add", json!({ "name": name }));
        post("user/grant", json!({ "user": name, "role": name }));
    }
    for permission in app_permissions {
        post("role/grant", json!({ "name": "app", "perm": permission }));
    }
    post("enable", json!({}));
}

/// Starts etcd, and a server whose user has only these permissions.
pub(crate) fn start_as_limited_user(permissions: &[Value]) -> Server {
    let members = Member::start_cluster(1, "--bcrypt-cost 4");
    enable_authentication(members[0].address, permissions);

    let folder = Folder::new();
    let login = format!("--user app --password-file {}", folder.path("password").display());
    let arguments = format!("etcd --endpoints {} --write {login}", members[0].address);
    Server { members, ..Server::start(&arguments) }
}

/// Holds certificates, and a `password` file that was saved on Windows.
struct Folder(TempDir);

/// A cluster of one member, which requires a client certificate at its `secure` address.
struct SecureEtcd {
    secure: SocketAddr,
    plain: SocketAddr,
    _process: Process,
}

impl Folder {
    fn new() -> Self {
        let folder = Self(app_folder());
        fs::write(folder.path("password"), format!("\u{feff}{PASSWORD}\r\n")).unwrap();
        folder
    }

    /// Adds `ca.pem`, and a certificate named `good` that works for both servers and clients.
    fn with_certificates() -> Self {
        let folder = Self::new();
        assert!(folder.create("ca", &format!("{P256} -subj /O=ca")));
        folder.issue("good", P256);
        folder
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn openssl(&self, arguments: &str) -> bool {
        let mut openssl = Command::new("openssl");
        openssl.args(arguments.split(' ')).current_dir(self.0.path());
        openssl.output().unwrap().status.success()
    }

    /// Tries to create `NAME.pem` and `NAME.key`.
    fn create(&self, name: &str, flags: &str) -> bool {
        self.openssl(&format!("req -x509 -nodes -out {name}.pem -keyout {name}.key {flags}"))
    }

    fn issue(&self, name: &str, flags: &str) {
        let subject = if flags.contains("-subj") { "" } else { "-subj /O=test " };
        let flags = format!(
            "-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE \
             -addext subjectAltName=IP:127.0.0.1 {subject}{flags}"
        );
        assert!(self.create(name, &flags), "{flags}");
    }

    fn issue_version_1(&self, name: &str) {
        let flags = format!("-CA ca.pem -CAkey ca.key -config /dev/null -subj /O=test {P256}");
        // OpenSSL 3.2 added this flag. Before that, version 1 was the default without extensions.
        assert!(self.create(name, &format!("{flags} -x509v1")) || self.create(name, &flags));
    }

    fn issue_expired(&self, name: &str) {
        let names = "-subj /O=test -addext subjectAltName=IP:127.0.0.1";
        assert!(
            self.openssl(&format!("req -nodes -out request -keyout {name}.key {names} {P256}"))
        );
        let files = format!("-in request -out {name}.pem -CA ca.pem -CAkey ca.key");
        assert!(self.openssl(&format!("x509 -req {files} -copy_extensions copy -days -1")));
    }

    /// Starts etcd with the certificate `name`. It trusts clients that `ca` has signed.
    fn start_etcd(&self, name: &str, ca: &str) -> SecureEtcd {
        self.start_etcd_with_plain_port(
            name,
            ca,
            "--listen-client-urls https://SECURE,http://PLAIN",
        )
    }

    /// Like [`Self::start_etcd`], but the plain port only reports etcd's health. If it served
    /// clients, etcd 3.5's JSON API would use it and wouldn't need the certificate.
    fn start_https_only_etcd(&self, name: &str, ca: &str) -> SecureEtcd {
        let listeners = "--listen-client-urls https://SECURE --listen-metrics-urls http://PLAIN";
        self.start_etcd_with_plain_port(name, ca, listeners)
    }

    fn start_etcd_with_plain_port(&self, name: &str, ca: &str, listeners: &str) -> SecureEtcd {
        let [secure, plain, peer] = [(); 3].map(|()| free_address());
        let listeners =
            listeners.replace("SECURE", &secure.to_string()).replace("PLAIN", &plain.to_string());
        let flags = format!(
            "--data-dir {name}.etcd --listen-peer-urls http://{peer} --bcrypt-cost 4 \
             --heartbeat-interval 10 --election-timeout 100 {listeners} \
             --advertise-client-urls https://{secure} --cert-file {name}.pem --key-file {name}.key \
             --client-cert-auth --trusted-ca-file {ca}.pem"
        );
        let mut command = Command::new(env::var_os("ETCD").expect("$ETCD should be set"));
        let process = start_quietly(command.args(flags.split(' ')).current_dir(self.0.path()));
        wait_until("etcd", || Client::new(plain).fetch_status("GET /health") == 200);
        SecureEtcd { secure, plain, _process: process }
    }

    fn connect_arguments(&self, etcd: &SecureEtcd, ca: &str, client: &str) -> String {
        let [ca, client] = [ca, client].map(|name| self.path(name).display().to_string());
        let files = format!("--cacert {ca}.pem --cert {client}.pem --key {client}.key");
        format!("etcd --endpoints {} --write {files}", etcd.secure)
    }

    /// Asserts that Kvorum doesn't start, and that its error has all of these phrases.
    #[track_caller]
    fn assert_fails(&self, arguments: &str, phrases: &[&str]) -> String {
        let arguments = format!("{arguments} --port 0 --no-open --with-parent");
        let output = kvorum(self.0.path(), &arguments).env_remove("ETCDCTL_PASSWORD").output();
        let output = output.unwrap();
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(2), "{arguments}: {error}");
        assert!(phrases.iter().all(|phrase| error.contains(phrase)), "{arguments}: {error}");
        error
    }
}

#[test]
fn a_limited_user_is_limited_even_if_etcds_own_certificate_names_root() {
    let folder = Folder::with_certificates();
    folder.issue("root", &format!("{P256} -subj /CN=root"));
    let etcd = folder.start_etcd("root", "ca");
    enable_authentication(etcd.plain, &[permission("READ", "public")]);
    let connect = folder.connect_arguments(&etcd, "ca", "good");

    let password_file = folder.path("password");
    let server =
        Server::start(&format!("{connect} --user app --password-file {}", password_file.display()));

    let client = &mut server.client();
    client.assert_response("GET /get?key=public", 404, "Key not found");
    client.assert_response("GET /get?key=private", 403, "permission denied");
    client.assert_response("POST /set?key=public&value=1", 403, "permission denied");
}

#[test]
fn without_a_login_nobody_acts_as_the_user_in_etcds_own_certificate() {
    let folder = Folder::with_certificates();
    folder.issue("root", &format!("{P256} -subj /CN=root"));
    let etcd = folder.start_etcd("root", "ca");
    let server = Server::start(&folder.connect_arguments(&etcd, "ca", "good"));

    enable_authentication(etcd.plain, &[]);

    assert_ne!(server.client().fetch_status("POST /set?key=k&value=1"), 200);
}

#[test]
fn a_login_that_cannot_work_is_reported_at_startup() {
    let folder = Folder::new();
    let members = Member::start_cluster(1, "--bcrypt-cost 4");
    let connect = format!("etcd --endpoints {} --user app", members[0].address);

    folder.assert_fails(&format!("{connect} --password-file password"), &["is turned off"]);

    enable_authentication(members[0].address, &[]);
    folder.assert_fails(&format!("{connect} --password-file token"), &["authentication failed"]);
    folder.assert_fails(&format!("{connect} --password-file lost"), &["Can't read", "lost"]);
    folder.assert_fails(&connect, &["requires a password"]);
}

#[test]
fn a_login_is_not_lent_to_the_apps_address_even_without_a_token() {
    let folder = Folder::new();
    let members = Member::start_cluster(1, "--bcrypt-cost 4");
    enable_authentication(members[0].address, &[]);
    let login = format!("--user root --password-file {}", folder.path("password").display());

    let server = Server::without_token(&format!("etcd --endpoints {} {login}", members[0].address));

    assert_eq!(Client::new(server.app_address).fetch_status("GET /dump"), 401);
}

#[test]
fn a_password_on_the_command_line_is_rejected_without_being_printed() {
    let arguments = format!("etcd --endpoints {} --user app:hunter2", free_address());

    let error = Folder::new().assert_fails(&arguments, &["only a name", "--password-file"]);

    assert!(!error.contains("hunter2"), "{error}");
}

#[test]
fn a_transaction_without_conditions_needs_no_permission_to_read() {
    let server = start_as_limited_user(&[permission("WRITE", "inbox/")]);
    let client = &mut server.client();

    commit(client, &json!({ "set": [{ "key": "inbox/a", "value": "1", "ttl": "60s" }] }));
    commit(client, &json!({ "delete": ["inbox/a", "inbox/b"] }));

    let (status, _) = client.fetch_text("POST /txn", r#"{"delete":["other"]}"#).unwrap();
    assert_eq!(status, 403);
}

#[test]
fn a_limited_user_gets_an_empty_page_after_the_end_of_a_prefix() {
    let server = start_as_limited_user(&[permission("READ", "pub/")]);
    let client = &mut server.client();

    for after in ["pub0", "q"] {
        let page = client.fetch_json(&format!("GET /keys?prefix=pub/&after={after}"));
        assert_eq!(page, json!({ "keys": [] }));
    }
    client.assert_response("GET /keys?prefix=other/&after=q", 403, "permission denied");
}

#[test]
fn a_self_signed_certificate_that_is_marked_as_a_ca_works() {
    let folder = Folder::new();
    let flags = format!("{P256} -subj /O=test -addext subjectAltName=IP:127.0.0.1");
    assert!(folder.create("own", &flags));
    let etcd = folder.start_etcd("own", "own");

    let server = Server::start(&folder.connect_arguments(&etcd, "own", "own"));

    server.client().fetch_ok("POST /set?key=k&value=1", "");
}

#[test]
fn unusual_client_certificates_work() {
    let folder = Folder::with_certificates();
    let etcd = folder.start_etcd("good", "ca");
    folder.issue_version_1("old");
    folder.issue("edwards", "-newkey ed25519");
    for extension in ["pem", "key"] {
        let text = fs::read_to_string(folder.path(&format!("good.{extension}"))).unwrap();
        fs::write(folder.path(&format!("marked.{extension}")), format!("\u{feff}{text}")).unwrap();
    }

    for client in ["old", "edwards", "marked"] {
        let server = Server::start(&folder.connect_arguments(&etcd, "ca", client));
        server.client().fetch_ok("POST /set?key=k&value=1", "");
    }
}

#[test]
fn an_unusable_certificate_of_our_own_is_explained() {
    let folder = Folder::with_certificates();
    folder.issue("p521", P521);
    folder.issue("short", RSA_1024);
    folder.issue("server", &format!("{P256} -addext extendedKeyUsage=serverAuth"));
    folder.issue("client", &format!("{P256} -addext extendedKeyUsage=clientAuth"));
    folder.issue_version_1("old");
    folder.issue_expired("expired");
    let as_client = |name: &str| {
        let files = format!("--cacert ca.pem --cert {name}.pem --key {name}.key");
        format!("etcd --endpoints {} {files}", free_address())
    };
    let as_server = |name: &str| {
        format!("--in-memory --listen 127.0.0.1:0 --tls-cert {name}.pem --tls-key {name}.key")
    };

    for (name, cause) in [("p521", "P-521"), ("short", "too short"), ("expired", "has expired")] {
        folder.assert_fails(&as_client(name), &[cause, "Issue a new"]);
        folder.assert_fails(&as_server(name), &[cause, "Issue a new"]);
    }
    folder.assert_fails(&as_client("server"), &["clientAuth"]);
    folder.assert_fails(&as_server("client"), &["serverAuth"]);
    folder.assert_fails(&as_server("old"), &["version 1", "subjectAltName"]);
}

#[test]
fn an_unusable_certificate_of_etcds_is_explained() {
    let folder = Folder::with_certificates();
    folder.issue("p521", P521);
    folder.issue("short", RSA_1024);
    folder.issue("server", &format!("{P256} -addext extendedKeyUsage=serverAuth"));
    folder.issue_version_1("old");

    for (name, cause) in
        [("p521", "P-521"), ("short", "too short"), ("server", "clientAuth"), ("old", "version 1")]
    {
        let etcd = folder.start_https_only_etcd(name, "ca");
        folder.assert_fails(&folder.connect_arguments(&etcd, "ca", "good"), &[cause, "a new"]);
    }
}
