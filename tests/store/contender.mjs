// Competes for a counter and then for a lock. clients.rs describes the protocol.

import { createInterface } from "node:readline";
import { Store, Unavailable } from "./store.mjs";

const [url, token] = process.argv.slice(2);
const input = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

/** Loses the response to every third write, because a real crash rarely hits that moment. */
class LossyStore extends Store {
  writes = 0;

  async request(path, ...rest) {
    const response = await super.request(path, ...rest);
    const isWrite = ["/set", "/delete", "/txn"].includes(path);
    if (isWrite && this.writes++ % 3 === 0) throw new Unavailable();
    return response;
  }
}

const store = new LossyStore(url, token);
await store.increment("visits");

while ((await input.next()).value === "acquire") {
  await store.withLock("report-lock", async () => {
    console.log("acquired");
    await input.next();
  });
}
