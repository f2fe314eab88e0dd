// Connects Kvorum's host for Go (`crates/go-wasm`) to the browser's engine for WebAssembly. The page and its workers load
// this script only for a Go module, and `src/browser/go.rs` calls it.
//
// A module's only imports are calls of the host, and the host's only imports are those below. So a module can't reach
// the page, its storage or the network.

{
  const PAGE_BYTES = 65536;
  const MAX_ARGUMENTS = 9;
  const LINE_BREAK = 10;

  const decoder = new TextDecoder();

  // A function that returns the bytes of a memory. When a memory grows, its earlier views become empty.
  function viewOf(memory) {
    let view = new Uint8Array(memory.buffer);
    return () => (view.length > 0 ? view : (view = new Uint8Array(memory.buffer)));
  }

  // The imports of a module. Each calls `call` with its index and its arguments.
  function importsOf(code, call) {
    const all = Object.create(null);
    WebAssembly.Module.imports(code).forEach(({ module, name }, index) => {
      (all[module] ??= Object.create(null))[name] = (...values) => call(index, values);
    });
    return all;
  }

  // An instance of the host, with the instances of the one module that it runs.
  class Host {
    #exports;
    #bytes;
    #code;
    #imports;
    #instances = new Map();
    #lastNumber = 0;
    // The number of the instance that is being called.
    #current = 0;
    // Stays set if the host itself traps in a module's call.
    #isInSystemCall = false;

    constructor(hostCode) {
      this.#exports = new WebAssembly.Instance(hostCode, { browser: this.#engine() }).exports;
      this.#bytes = viewOf(this.#exports.memory);
    }

    // Calls `load` or `answer`. The result is valid until the next call.
    exchange(name, input) {
      const { buffer } = this.#exports;
      const start = buffer(input.length);
      this.#bytes().set(input, start);
      const length = this.#exports[name]();
      const address = buffer(length);
      return this.#bytes().subarray(address, address + length);
    }

    useCode(code) {
      this.#code = code;
      this.#imports = importsOf(code, (index, values) => this.#systemCall(index, values));
    }

    instantiate() {
      const { exports } = new WebAssembly.Instance(this.#code, this.#imports);
      return { exports, bytes: viewOf(exports.memory) };
    }

    #systemCall(index, values) {
      this.#isInSystemCall = true;
      const { system_call, system_call_arguments } = this.#exports;
      const [start, bytes] = [system_call_arguments(), this.#bytes()];
      for (let place = 0; place < Math.min(values.length, MAX_ARGUMENTS); place++) {
        const value = values[place];
        const low = typeof value === "bigint" ? Number(BigInt.asUintN(32, value)) : value;
        for (let byte = 0; byte < 4; byte++) bytes[start + 4 * place + byte] = low >>> (8 * byte);
      }
      const result = system_call(this.#current, index);
      this.#isInSystemCall = false;
      if (result < 0) throw new Error("the host has ended the step");
      return result;
    }

    // The imports of the host: see `crates/go-wasm/src/runtime.rs`.
    #engine() {
      const own = (start, length) => this.#bytes().subarray(start, start + length);
      const memory = (number) => this.#instances.get(number).bytes();
      const range = (number, address, length) => {
        const [bytes, start] = [memory(number), address >>> 0];
        return start + length <= bytes.length ? bytes.subarray(start, start + length) : undefined;
      };
      const exported = (number, name, length) => this.#instances.get(number).exports[decoder.decode(own(name, length))];
      const succeeds = (work) => {
        try {
          work();
          return true;
        } catch (error) {
          if (this.#isInSystemCall) throw error;
          return false;
        }
      };
      return {
        create_instance: () => (succeeds(() => this.#instances.set(++this.#lastNumber, this.instantiate())) ? this.#lastNumber : 0),
        drop_instance: (number) => this.#instances.delete(number),
        memory_size: (number) => memory(number).length,
        grow_memory: (number, size) => {
          const pages = Math.ceil((size - memory(number).length) / PAGE_BYTES);
          return pages <= 0 || succeeds(() => this.#instances.get(number).exports.memory.grow(pages));
        },
        call_export: (number, name, length) => {
          this.#current = number;
          return succeeds(exported(number, name, length));
        },
        read_global: (number, name, length) => BigInt(exported(number, name, length).value),
        write_global: (number, name, length, value) => {
          const global = exported(number, name, length);
          global.value = typeof global.value === "bigint" ? value : Number(BigInt.asIntN(32, value));
        },
        read_memory: (number, address, buffer, length) => {
          const bytes = range(number, address, length);
          if (bytes) this.#bytes().set(bytes, buffer);
          return bytes !== undefined;
        },
        write_memory: (number, address, start, length) => {
          const bytes = range(number, address, length);
          bytes?.set(own(start, length));
          return bytes !== undefined;
        },
      };
    }
  }

  // Caches the host that loaded a module's file, for reuse by the module's first connection.
  const unused = new WeakMap();

  globalThis.kvorumGo = {
    // Resolves to an opened module, which can be posted to a worker. Rejects with a sentence.
    async open(hostCode, file) {
      let refusal;
      try {
        const host = new Host(hostCode);
        const loaded = host.exchange("load", file);
        const end = loaded.indexOf(LINE_BREAK);
        if (end >= 0) {
          const program = decoder.decode(loaded.subarray(0, end));
          const module = { hostCode, file, program, code: await WebAssembly.compile(loaded.subarray(end + 1)) };
          host.useCode(module.code);
          // Chromium refuses to instantiate more than 8 MB synchronously, and the user should learn that now.
          host.instantiate();
          unused.set(module, host);
          return module;
        }
        refusal = decoder.decode(loaded);
      } catch (error) {
        refusal = `This browser can't run this module: ${error.message.replace(/\.$/, "")}.`;
      }
      throw refusal;
    },

    // A function that answers the calls for an opened module. If it throws, its host has crashed.
    connect(module) {
      let host = unused.get(module);
      unused.delete(module);
      if (!host) {
        host = new Host(module.hostCode);
        host.exchange("load", module.file);
        host.useCode(module.code);
      }
      return (call) => host.exchange("answer", call);
    },
  };
}
