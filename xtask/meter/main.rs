//! Adds fuel metering to the app's JavaScript engine, so that a user's program can't run forever.

use std::{env, fs};

use anyhow::{Error, Result, bail, ensure};
use kvorum_fuel::{MeteredModule, meter_trusted};

fn main() -> Result<()> {
    let [_, module, output] = &Vec::from_iter(env::args_os())[..] else {
        bail!("Usage: xtask-meter MODULE OUTPUT");
    };

    let MeteredModule { bytes, imports, .. } =
        meter_trusted(&fs::read(module)?).map_err(Error::from_boxed)?;
    ensure!(imports.is_empty(), "The engine must not import anything.");
    Ok(fs::write(output, bytes)?)
}
