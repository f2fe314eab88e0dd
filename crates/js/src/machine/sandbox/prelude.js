// Runs in each new world of a program, before the program's text. It takes away what differs between machines or remembers
// something, and puts what a program gets from its node in its place. What it returns is frozen.
(host, math) => {
  const { defineProperty, getOwnPropertyNames } = Object;
  const put = (object, functions) => {
    for (const name of getOwnPropertyNames(functions)) {
      defineProperty(object, name, { value: functions[name], writable: true, enumerable: false, configurable: true });
    }
  };

  // `node` has what `host` has. It inherits from a proxy, which only meets names that it does not have.
  const values = ["id", "peers", "now", "saved"];
  const functions = ["random", "send", "save", "setTimer", "stopTimer", "reply", "redirect", "log"];
  const all = `it has ${values.join(", ")}, ${functions.join("(), ")}()`;
  const others = new Proxy({}, {
    get(_, name) {
      if (typeof name === "symbol" || name === "toJSON") return undefined;
      throw new TypeError(`\`node\` has no \`${name}\`: ${all}`);
    },
    set(_, name) {
      throw new TypeError(`\`node.${String(name)}\` can't be set: what a node remembers is in \`this\``);
    },
  });
  const node = Object.create(others);
  for (const name of values) defineProperty(node, name, { get: host[name], set: undefined });
  for (const name of functions) defineProperty(node, name, { value: host[name] });

  // The platform's sort may stop the whole program if a comparison contradicts itself.
  const merge = (list, compare) => {
    if (list.length < 2) return list;
    const middle = list.length >> 1;
    const left = merge(list.slice(0, middle), compare);
    const right = merge(list.slice(middle), compare);
    const merged = [];
    let l = 0;
    let r = 0;
    while (l < left.length && r < right.length) merged.push(compare(left[l], right[r]) > 0 ? right[r++] : left[l++]);
    while (l < left.length) merged.push(left[l++]);
    while (r < right.length) merged.push(right[r++]);
    return merged;
  };
  const byText = (one, other) => {
    const [left, right] = [String(one), String(other)];
    return left < right ? -1 : left > right ? 1 : 0;
  };
  put(Array.prototype, {
    sort(compare = byText) {
      const values = this.filter((value) => value !== undefined);
      const sorted = merge(values, compare);
      for (let place = 0; place < this.length; place++) this[place] = sorted[place];
      return this;
    },
    toSorted(compare = byText) {
      return [...this].sort(compare);
    },
  });

  // Constants are frozen anyway, and what a node remembers must not be.
  put(Object, { freeze: (object) => object, seal: (object) => object, preventExtensions: (object) => object });
  put(Math, math);
  put(Math, { random: host.random });
  put(globalThis, {
    console: { debug: host.log, error: host.log, info: host.log, log: host.log, warn: host.log },
    structuredClone: host.copy,
  });

  // An object can have a field of its own with the name of a frozen one that it inherits.
  for (const parent of [Object.prototype, Error.prototype]) {
    for (const name of getOwnPropertyNames(parent)) {
      if (name === "stack") continue;
      const inherited = parent[name];
      defineProperty(parent, name, {
        get: () => inherited,
        set(value) {
          defineProperty(this, name, { value, writable: true, enumerable: true, configurable: true });
        },
      });
    }
  }

  // What else can be reached, but has no name.
  const parents = [[].values(), new Map().keys(), new Set().keys(), ""[Symbol.iterator](), [].values().map(String)];
  parents.push(function* () {}, Iterator.from({ next() {} }));

  const without = (object, names) => names.forEach((name) => delete object[name]);
  const known = [
    "Array", "Boolean", "Error", "Infinity", "JSON", "Map", "Math", "NaN", "Number", "Object", "RangeError", "Set", "String",
    "Symbol", "TypeError", "console", "isFinite", "isNaN", "parseFloat", "parseInt", "structuredClone", "undefined",
  ];
  without(globalThis, getOwnPropertyNames(globalThis).filter((name) => !known.includes(name)));
  without(Object, [
    "defineProperties", "defineProperty", "getOwnPropertyDescriptor", "getOwnPropertyDescriptors", "isExtensible", "isFrozen",
    "isSealed", "setPrototypeOf",
  ]);
  without(Array, ["fromAsync"]);
  // They run regular expressions, which may have no end, or depend on the language of the machine.
  without(String.prototype, [
    "localeCompare", "match", "matchAll", "search", "toLocaleLowerCase", "toLocaleUpperCase",
  ]);
  without(Array.prototype, ["toLocaleString"]);
  without(Number.prototype, ["toLocaleString"]);
  return { node, parents };
};
