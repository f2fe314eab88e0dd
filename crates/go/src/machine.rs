//! Runs one node's steps on a WebAssembly instance, and saves and restores that instance's state.

use std::rc::Rc;

use kvorum_determinism::digest::Digest;
use kvorum_fuel::FUEL_GLOBAL;

use crate::engine::LoadedModule;
use crate::input::InputLine;
use crate::runtime::Instance;
use crate::wasi::System;

/// A step that uses more fuel than this is stopped. It lasts for a fraction of a second, which is a
/// hundred times what the largest steps of public labs need.
const STEP_FUEL: i64 = 150_000_000;

/// Checkpoints store memory in chunks of this size, so that they can share the unchanged ones.
const CHUNK_BYTES: usize = 8 << 10;

/// A WebAssembly instance, together with the simulated operating system that it runs on.
pub(crate) struct Machine {
    module: Digest,
    instance: Box<dyn Instance>,
    pub(crate) system: System,
    /// The number of inputs that it has received.
    pub(crate) steps: usize,
}

/// What we know about a step that was aborted.
#[derive(Clone, Copy)]
pub(crate) struct Trap {
    pub(crate) is_out_of_fuel: bool,
    /// Whether Go was still initializing the program's packages.
    pub(crate) is_in_init: bool,
    /// The line of the last statement that started running, or 0 if none did.
    pub(crate) line: u32,
}

/// A copy of a machine's complete state between two steps.
pub(crate) struct Checkpoint {
    module: Digest,
    chunks: Vec<Rc<[u8]>>,
    globals: Vec<i64>,
    system: System,
    steps: usize,
}

impl Machine {
    /// Creates a machine that hasn't run yet, or returns `None` if the engine is out of memory.
    pub(crate) fn new(loaded: &LoadedModule, seed: u64) -> Option<Self> {
        let manifest = &loaded.manifest;
        let environment = manifest.environment.as_slice().into();
        let system =
            System::new(loaded.imports.clone(), environment, seed, manifest.is_for_maelstrom);
        let instance = loaded.compiled.instantiate()?;
        Some(Self { module: loaded.digest, instance, system, steps: 0 })
    }

    /// Runs one step, and leaves its outputs in `self.system`.
    pub(crate) fn step(&mut self, input: &str) -> Result<(), Trap> {
        let keeps_outputs = true;
        self.run(input, keeps_outputs)
    }

    /// Repeats a step from the journal, and discards its outputs.
    pub(crate) fn replay(&mut self, input: &str) -> Result<(), Trap> {
        let keeps_outputs = false;
        self.run(input, keeps_outputs)
    }

    /// Gives the program an input, and runs it until all of its goroutines are blocked.
    fn run(&mut self, input: &str, keeps_outputs: bool) -> Result<(), Trap> {
        self.system.begin_step(&InputLine::parse(input), keeps_outputs);
        self.instance.set_global(FUEL_GLOBAL, STEP_FUEL);
        self.steps += 1;

        let is_first_step = self.steps == 1;
        if is_first_step && !self.instance.call("_initialize", &mut self.system) {
            return Err(Trap { is_in_init: true, ..self.describe_trap() });
        }
        if !self.instance.call("step", &mut self.system) {
            return Err(self.describe_trap());
        }
        Ok(())
    }

    fn describe_trap(&mut self) -> Trap {
        Trap {
            is_out_of_fuel: self.instance.global(FUEL_GLOBAL) < 0,
            is_in_init: false,
            line: self.system.current_line(&mut *self.instance),
        }
    }

    /// Copies the machine's state. To save space, chunks of memory that are unchanged since `base`
    /// or contain only zeros are shared.
    pub(crate) fn checkpoint(
        &mut self,
        loaded: &LoadedModule,
        base: Option<&Checkpoint>,
    ) -> Option<Checkpoint> {
        let mut buffer = vec![0; CHUNK_BYTES];
        let zeros: Rc<[u8]> = buffer.as_slice().into();
        let mut chunks = Vec::new();
        for index in 0..self.instance.memory_size() / CHUNK_BYTES {
            self.instance.read(index * CHUNK_BYTES, &mut buffer)?;
            let chunk: Rc<[u8]> = match base.and_then(|base| base.chunks.get(index)) {
                Some(previous) if previous[..] == buffer[..] => Rc::clone(previous),
                _ if zeros[..] == buffer[..] => Rc::clone(&zeros),
                _ => buffer.as_slice().into(),
            };
            chunks.push(chunk);
        }

        let globals = loaded.globals.iter().map(|name| self.instance.global(name)).collect();
        Some(Checkpoint {
            module: self.module,
            chunks,
            globals,
            system: self.system.clone(),
            steps: self.steps,
        })
    }
}

impl Checkpoint {
    /// Whether this checkpoint can be restored into `machine`. WebAssembly memory can't shrink, so
    /// the machine's must not be larger than the checkpoint's.
    pub(crate) fn fits(&self, machine: &mut Machine) -> bool {
        machine.module == self.module
            && machine.instance.memory_size() <= self.chunks.len() * CHUNK_BYTES
    }

    /// Builds a machine in the saved state. If there's a `spare` machine, which the checkpoint must
    /// [fit](Self::fits), its instance is reused.
    pub(crate) fn restore(&self, loaded: &LoadedModule, spare: Option<Machine>) -> Option<Machine> {
        let mut instance = match spare {
            Some(machine) => machine.instance,
            None => loaded.compiled.instantiate()?,
        };

        instance.grow_memory_to(self.chunks.len() * CHUNK_BYTES)?;
        for (index, chunk) in self.chunks.iter().enumerate() {
            instance.write(index * CHUNK_BYTES, chunk)?;
        }
        for (name, value) in loaded.globals.iter().zip(&self.globals) {
            instance.set_global(name, *value);
        }

        Some(Machine {
            module: self.module,
            instance,
            system: self.system.clone(),
            steps: self.steps,
        })
    }

    /// Returns the checkpoint's size, with each shared chunk divided evenly among its users.
    pub(crate) fn prorated_bytes(&self) -> usize {
        self.chunks.iter().map(|chunk| CHUNK_BYTES / Rc::strong_count(chunk)).sum()
    }

    /// Returns the total size of the chunks that aren't shared.
    pub(crate) fn unshared_bytes(&self) -> usize {
        self.chunks.iter().filter(|chunk| Rc::strong_count(chunk) == 1).count() * CHUNK_BYTES
    }
}
