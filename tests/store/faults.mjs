// Tests how the client handles faults. clients.rs runs this against an empty store.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import * as client from "./store.mjs";

const { LockLost, LockTimeout, Store, Unavailable } = client;
const [url, token] = process.argv.slice(2);

/** @typedef {() => Promise<any>} Send */

/** Passes each request to `intercept`, along with a function that really sends it. */
class FaultyStore extends Store {
  /** @param {(path: string, send: Send) => Promise<any>} intercept @param {object} [options] */
  constructor(intercept = (_, send) => send(), options) {
    super(url, token, options);
    this.intercept = intercept;
  }

  /** @param {string} path @param {...any} rest */
  request(path, ...rest) {
    return this.intercept(path, () => super.request(path, ...rest));
  }
}

async function unreachable() {
  throw new Unavailable();
}

/** @param {(send: Send) => Promise<any>} fault */
function withFirstWrite(fault) {
  const faults = [fault];
  return new FaultyStore((path, send) =>
    ["/set", "/txn"].includes(path) && faults.length > 0 ? faults.pop()(send) : send(),
  );
}

test("only a missing key is unlocked", async ({ name: key }) => {
  const store = new FaultyStore();
  await store.set(key, "free-tier");

  await assert.rejects(store.withLock(key, async () => {}, 10, 0.05), LockTimeout);
  assert.equal(await store.get(key), "free-tier");
});

test("the work's own error appears during an outage", async ({ name: key }) => {
  const store = new FaultyStore();
  const work = async () => {
    store.intercept = unreachable;
    throw new RangeError();
  };

  await assert.rejects(store.withLock(key, work, 0.4), RangeError);
});

test("a holder that cannot renew knows that the lock is lost", async ({ name: key }) => {
  const store = new FaultyStore();
  const work = async (lock) => {
    store.intercept = unreachable;
    while (lock.isHeld) await sleep(10);
    await assert.rejects(lock.set("report", "late"), /may have been written/);
  };

  await assert.rejects(store.withLock(key, work, 0.4), LockLost);
});

test("a holder leaves another lock with the same token alone", async ({ name: key }) => {
  const store = new FaultyStore();
  const work = async (lock) => {
    await store.set(key, "Bob");
    lock.token = (await store.getEntry(key)).revision;
    await assert.rejects(lock.check(), LockLost);
    await assert.rejects(lock.set("report", "late"), LockLost);
  };

  await assert.rejects(store.withLock(key, work), LockLost);
  assert.equal(await store.get(key), "Bob");
});

test("calls give up on an unreachable store", async ({ name: key }) => {
  const store = new FaultyStore(unreachable, { timeout: 0.05 });

  await assert.rejects(store.increment(key), Unavailable);
  await assert.rejects(store.watch(key).next(), Unavailable);
  await assert.rejects(store.withLock(key, async () => {}), Unavailable);
});

test("a watch notices another value with the same revision", async ({ name: key }) => {
  const store = new FaultyStore();
  await store.set(key, "old");
  const values = store.watch(key);
  assert.equal((await values.next()).value, "old");

  store.intercept = async (_, send) => ({ ...(await send()), value: "new" });
  assert.equal((await values.next()).value, "new");
});

test("every write takes a ttl", async ({ name }) => {
  const store = new FaultyStore();
  const keys = Array.from({ length: 6 }, (_, number) => `${name}/${number}`);
  await store.set(keys[0], "10");
  await store.set(keys[1], "old");

  await store.compareAndSet(keys[1], "old", "new", 0.05);
  await store.transfer(keys[0], keys[2], 5, 0.05);
  await store.increment(keys[3], 0.05);
  await store.transact({}, { [keys[4]]: "new" }, 0.05);
  await store.withLock(name, (lock) => lock.set(keys[5], "new", 0.05));

  for (const key of keys) {
    for await (const value of store.watch(key)) if (value === undefined) break;
  }
});

test("a transfer whose response is lost happens once", async ({ name: key }) => {
  const store = withFirstWrite((send) => send().then(unreachable));
  await new FaultyStore().set(key, "30");

  await store.transfer(key, `${key}/bob`, 30);
  assert.deepEqual([await store.get(key), await store.get(`${key}/bob`)], ["0", "30"]);
});

test("an increment that arrives after its retry does not count", async ({ name: key }) => {
  let delayed;
  const store = withFirstWrite((send) => {
    delayed = send;
    return unreachable();
  });

  assert.equal(await store.increment(key), 1);
  // This makes the delayed request's revision match again.
  await store.delete(key);
  assert.equal(await delayed(), null);
});

test("an increment leaves no other key", async ({ name: key }) => {
  const store = new FaultyStore();
  const before = await Array.fromAsync(store.listKeys("operations/"));
  await store.set(key, "41");

  assert.equal(await store.increment(key), 42);
  assert.deepEqual(await Array.fromAsync(store.listKeys("operations/")), before);
});

test("only whole numbers are added", async ({ name: key }) => {
  const store = new FaultyStore();

  await store.set(key, "");
  await assert.rejects(store.increment(key), /whole number/);
  await store.set(key, "10");
  await assert.rejects(store.transfer(key, "bob", 0.5), /whole amount/);
});
