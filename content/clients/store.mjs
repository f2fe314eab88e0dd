// A small client for Kvorum's HTTP API. See docs/clients.md for an explanation.

// Durations are in seconds, and a deadline is a value of now().
const REQUEST_TIMEOUT = 35; // The server gives up after 30.
const GRACE = 2; // How long a request gets when the caller wants to move on.
const MIN_RETRY_DELAY = 0.1;
const MAX_RETRY_DELAY = 1;
const WATCH_WAIT = 10;
const OPERATION_TTL = 86_400;
const OPERATION_PREFIX = "operations/";

/** The revision of a key that doesn't exist. */
export const MISSING = 0;

/** @typedef {{ value: string | undefined, revision: number }} Entry */
/** @typedef {{ if: object[], set: object[], delete: string[] }} Transaction */

/** The store didn't respond, so a write may or may not take effect. */
export class Unavailable extends Error {}

/** The lock has expired or was removed, so another client may be holding it. */
export class LockLost extends Error {}

/** Another client was still holding the lock when the time was up. */
export class LockTimeout extends Error {}

export class Store {
  /**
   * For HTTPS with a certificate that Kvorum generated, set NODE_EXTRA_CA_CERTS to its ca.pem.
   * If you give a `name`, the app shows this client on a card. A call gives up with Unavailable
   * after `timeout` seconds.
   * @param {string} url
   */
  constructor(url, token = "", { name = "", timeout = 60 } = {}) {
    this.url = url.replace(/\/+$/, "");
    this.name = name;
    this.timeout = timeout;
    this.headers = new Headers({ "Content-Type": "application/json" });
    if (token) this.headers.set("Authorization", `Bearer ${token}`);
  }

  /**
   * Returns the response, or null if the key is missing or a condition doesn't hold.
   * @param {string} path @param {object} parameters
   */
  async request(path, parameters, deadline = now() + this.timeout) {
    const timeout = Math.min(deadline - now(), REQUEST_TIMEOUT);
    if (timeout <= 0) throw new Unavailable("The store didn't respond in time.");

    const url = new URL(this.url + path);
    // The name goes in the URL, because the body of /txn has no place for it.
    if (this.name) url.searchParams.set("client", this.name);
    const body = JSON.stringify(parameters);
    const signal = AbortSignal.timeout(Math.ceil(timeout * 1000));

    let response, text;
    try {
      response = await fetch(url, { method: "POST", headers: this.headers, body, signal });
      text = await response.text();
    } catch (cause) {
      // Nothing was sent, and trying again wouldn't help.
      if (isCertificateError(cause)) {
        throw new Error("Certificate rejected; check NODE_EXTRA_CA_CERTS.", { cause });
      }
      throw new Unavailable("The store didn't respond.", { cause });
    }

    if (response.ok) {
      const revision = response.headers.get("Kvorum-Revision");
      return { ...JSON.parse(text), ...(revision && { revision: Number(revision) }) };
    }
    // A gateway also responds with 404 if it doesn't know the path.
    if (response.status === 404 && text.trim() === "Key not found") return null;
    if (response.status === 409 && text.startsWith("not changed")) return null;
    // A proxy reports an unavailable server as 502 or 504.
    if ([502, 503, 504].includes(response.status)) throw new Unavailable(text);
    throw new Error(text);
  }

  /** @param {string} key */
  async get(key) {
    return (await this.getEntry(key)).value;
  }

  /** @param {string} key @param {number} [deadline] */
  async getEntry(key, deadline) {
    return toEntry(await this.request("/get", { key }, deadline));
  }

  /**
   * Like getEntry, but keeps trying until `deadline`.
   * @param {string} key @param {number} deadline
   */
  read(key, deadline) {
    return retry(() => this.getEntry(key, deadline), deadline);
  }

  /**
   * Writes a key. Here and below, it expires after `ttl` seconds, or never if that's left out.
   * @param {string} key @param {string} value @param {number} [ttl]
   */
  async set(key, value, ttl) {
    await this.request("/set", { key, value, ttl: duration(ttl) });
  }

  /**
   * Writes a key only if it has `revision`. Returns its new revision, or undefined if it didn't.
   * @param {string} key @param {number} revision @param {string} value @param {number} [ttl]
   * @returns {Promise<number | undefined>}
   */
  async setIf(key, revision, value, ttl) {
    // JSON leaves out undefined, which would make the write unconditional. The server rejects null.
    const parameters = { key, revision: revision ?? null, value, ttl: duration(ttl) };
    return (await this.request("/set", parameters))?.revision;
  }

  /** @param {string} key @param {string} expected @param {string} value @param {number} [ttl] */
  async compareAndSet(key, expected, value, ttl) {
    const parameters = { key, expected: expected ?? null, value, ttl: duration(ttl) };
    return (await this.request("/set", parameters)) !== null;
  }

  /**
   * Restarts a key's lifetime. Returns false if it has none, or no longer has `revision`.
   * @param {string} key @param {number} revision
   */
  async renew(key, revision) {
    return (await this.request("/renew", { key, revision })) !== null;
  }

  /** @param {string} key */
  async delete(key) {
    await this.request("/delete", { key });
  }

  /**
   * Makes all the changes if the keys have these revisions. A value of null deletes a key.
   * @param {Record<string, number>} revisions @param {Record<string, string | null>} changes
   * @param {number} [ttl]
   */
  async transact(revisions, changes, ttl) {
    return (await this.request("/txn", transaction(revisions, changes, ttl))) !== null;
  }

  /** @returns {AsyncGenerator<string>} */
  async *listKeys(prefix = "", pageSize = 1000) {
    let after = "";
    while (true) {
      const page = await this.request("/keys", { prefix, after, limit: pageSize });
      yield* page.keys;
      if (!page.more) return;
      after = page.keys.at(-1);
    }
  }

  /**
   * Yields the key's value now, and again whenever it has changed, even after an outage.
   * @param {string} key
   */
  async *watch(key) {
    let seen = await this.read(key, now() + this.timeout);
    const poll = async () => {
      // A recreated store may reuse a revision, which /watch wouldn't count as a change.
      const entry = await this.getEntry(key);
      return isSame(entry, seen) ? this.wait(key, entry, WATCH_WAIT, Infinity) : entry;
    };

    yield seen.value;
    while (true) {
      const entry = await retry(poll, Infinity);
      if (isSame(entry, seen)) continue;
      seen = entry;
      yield seen.value;
    }
  }

  /**
   * Returns the key's state once its revision has changed or `seconds` have passed.
   * @param {string} key @param {Entry} entry @param {number} seconds @param {number} deadline
   */
  async wait(key, { revision }, seconds, deadline) {
    const parameters = { key, revision, wait: duration(seconds) };
    return toEntry(await this.request("/watch", parameters, deadline));
  }

  /**
   * Adds 1 to a counter, exactly once.
   * @param {string} key @param {number} [ttl]
   */
  async increment(key, ttl) {
    const deadline = now() + this.timeout;
    while (true) {
      const entry = await this.read(key, deadline);
      const count = add(key, entry, 1);
      const txn = transaction({ [key]: entry.revision }, { [key]: String(count) }, ttl);
      if (await this.#commit(txn, deadline)) return count;
    }
  }

  /**
   * Moves an amount between two balances, exactly once.
   * @param {string} source @param {string} target @param {number} amount @param {number} [ttl]
   */
  async transfer(source, target, amount, ttl) {
    if (!Number.isSafeInteger(amount) || amount <= 0 || source === target) {
      throw new Error("A transfer needs a positive whole amount and two different keys.");
    }

    const deadline = now() + this.timeout;
    while (true) {
      const payer = await this.read(source, deadline);
      const payee = await this.read(target, deadline);
      const rest = add(source, payer, -amount);
      if (rest < 0) throw new Error(`The key ${source} holds less than ${amount}.`);

      const revisions = { [source]: payer.revision, [target]: payee.revision };
      const balances = { [source]: String(rest), [target]: String(add(target, payee, amount)) };
      if (await this.#commit(transaction(revisions, balances, ttl), deadline)) return;
    }
  }

  /**
   * Sends a transaction, and finds out whether it took effect even if its response is lost.
   * @param {Transaction} txn @param {number} deadline
   */
  async #commit(txn, deadline) {
    const key = OPERATION_PREFIX + crypto.randomUUID();
    const marker = { key, ttl: duration(OPERATION_TTL) };
    txn.if.push({ key, revision: MISSING });
    txn.set.push({ ...marker, value: "done" });

    try {
      if (!(await this.request("/txn", txn, deadline))) return false;
      await this.request("/delete", { key }, now() + GRACE).catch(ignore);
      return true;
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
    }

    // The transaction may still be on its way, but it fails if we create its key first.
    const cancellation = { ...marker, revision: MISSING, value: "canceled" };
    await sleep(MIN_RETRY_DELAY);
    try {
      await retry(() => this.request("/set", cancellation, deadline), deadline);
      return (await this.read(key, deadline)).value === "done";
    } catch (cause) {
      throw new Unavailable(`The write counts only if the key ${key} becomes "done".`, { cause });
    }
  }

  /**
   * Waits up to `timeout` seconds for a lock, and holds it during `work`. If this process stops,
   * the lock expires after `ttl` seconds.
   * @template T
   * @param {string} key @param {(lock: Lock) => Promise<T>} work
   */
  async withLock(key, work, ttl = 10, timeout = Infinity) {
    const lock = new Lock(this, key, ttl);
    await lock.acquire(timeout);
    try {
      const result = await work(lock);
      await lock.check();
      return result;
    } finally {
      await lock.release();
    }
  }
}

/** One turn at holding a lock. Use Store.withLock to get one. */
export class Lock {
  /** The key's revision, which is higher for each new holder. */
  token = MISSING;
  /** A recreated store may reuse the token, so we also recognize our lock by this value. */
  #holder;
  #expiresAt = -Infinity;
  #hasEnded = false;
  /** @type {ReturnType<typeof setInterval> | undefined} */
  #renewals;

  /** @param {Store} store @param {string} key @param {number} ttl */
  constructor(store, key, ttl) {
    this.store = store;
    this.key = key;
    this.ttl = ttl;
    this.#holder = `${store.name || "client"}-${crypto.randomUUID()}`;
  }

  /** False once the lock is known to be lost, or hasn't been renewed for a lifetime. */
  get isHeld() {
    return !this.#hasEnded && now() < this.#expiresAt;
  }

  /** @param {number} timeout */
  async acquire(timeout) {
    const giveUpAt = now() + timeout;
    while (this.token === MISSING) {
      const deadline = Math.min(now() + this.store.timeout, giveUpAt + GRACE);
      await retry(() => this.#takeOrWait(giveUpAt, deadline), deadline);
    }
    const renew = () => retry(() => this.#renew(), this.#expiresAt).catch(ignore);
    this.#renewals = setInterval(renew, (this.ttl * 1000) / 3);
  }

  /** @param {number} giveUpAt @param {number} deadline */
  async #takeOrWait(giveUpAt, deadline) {
    const { store, key, ttl } = this;
    const entry = await store.getEntry(key, deadline);
    const time = now();

    // The value is ours if an earlier attempt succeeded but its response was lost or late.
    if (entry.value === undefined || entry.value === this.#holder) {
      const write = { key, revision: entry.revision, value: this.#holder, ttl: duration(ttl) };
      const response = await store.request("/set", write, deadline);
      if (!response) return;

      // The store starts the lifetime when the request arrives, so ours never ends later.
      this.#expiresAt = time + ttl;
      if (!this.isHeld) throw new Unavailable("The store took longer to respond than the lock's ttl.");
      this.token = response.revision;
    } else if (time >= giveUpAt) {
      throw new LockTimeout(`Another client is holding the lock ${key}.`);
    } else {
      // Leave the store time to respond before the deadline.
      const seconds = Math.min(WATCH_WAIT, giveUpAt - time, (deadline - time) / 2);
      await store.wait(key, entry, seconds, deadline);
    }
  }

  async #renew() {
    if (!this.isHeld) return;

    const expiresAt = now() + this.ttl;
    const parameters = { key: this.key, revision: this.token };
    if (await this.store.request("/renew", parameters, this.#expiresAt)) this.#expiresAt = expiresAt;
    else this.#hasEnded = true;
  }

  /** Throws LockLost unless the store confirms that we've held the lock until now. */
  async check() {
    const ours = { value: this.#holder, revision: this.token };
    try {
      if (this.isHeld && isSame(await this.store.read(this.key, this.#expiresAt), ours)) return;
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
    }
    this.#hasEnded = true;
    throw new LockLost(`The lock ${this.key} was lost.`);
  }

  /**
   * Writes a key if the lock is still held, and otherwise throws LockLost.
   * @param {string} key @param {string} value @param {number} [ttl]
   */
  async set(key, value, ttl) {
    const txn = transaction({ [this.key]: this.token }, { [key]: value }, ttl);
    txn.if.push({ key: this.key, value: this.#holder });
    try {
      if (await this.store.request("/txn", txn, now() + this.ttl)) return;
    } catch (cause) {
      if (this.isHeld || !(cause instanceof Unavailable)) throw cause;
      throw new LockLost(`The lock ${this.key} was lost, but ${key} may have been written.`, { cause });
    }
    this.#hasEnded = true;
    throw new LockLost(`The lock ${this.key} was lost, so ${key} wasn't written.`);
  }

  /** Deletes the lock if it's ours. If the store doesn't respond, it's left to expire. */
  async release() {
    this.#hasEnded = true;
    clearInterval(this.#renewals);
    const deadline = Math.min(now() + GRACE, this.#expiresAt);
    const ours = { key: this.key, expected: this.#holder };
    await retry(() => this.store.request("/delete", ours, deadline), deadline).catch(ignore);
  }
}

/**
 * Repeats an attempt until the store responds. Use this only if a repetition is harmless.
 * @template T
 * @param {() => Promise<T>} attempt @param {number} deadline
 */
async function retry(attempt, deadline) {
  for (let delay = MIN_RETRY_DELAY; ; delay = Math.min(2 * delay, MAX_RETRY_DELAY)) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof Unavailable) || now() + delay >= deadline) throw error;
    }
    await sleep(delay);
  }
}

/**
 * @param {Record<string, number>} revisions @param {Record<string, string | null>} changes
 * @param {number | undefined} ttl @returns {Transaction}
 */
function transaction(revisions, changes, ttl) {
  const writes = Object.entries(changes).filter(([, value]) => value !== null);
  return {
    if: Object.entries(revisions).map(([key, revision]) => ({ key, revision })),
    set: writes.map(([key, value]) => ({ key, value, ttl: duration(ttl) })),
    delete: Object.keys(changes).filter((key) => changes[key] === null),
  };
}

/** @param {number | undefined} seconds */
function duration(seconds) {
  return seconds === undefined ? undefined : `${Math.ceil(seconds * 1000)}ms`;
}

/** @param {{ value: string | null, revision: number } | null} response @returns {Entry} */
function toEntry(response) {
  return { value: response?.value ?? undefined, revision: response?.revision ?? MISSING };
}

/** @param {Entry} a @param {Entry} b */
function isSame(a, b) {
  return a.value === b.value && a.revision === b.revision;
}

/** @param {string} key @param {Entry} entry @param {number} amount */
function add(key, { value = "0" }, amount) {
  const sum = Number(value) + amount;
  // Number alone would read an empty value as 0.
  if (/^\s*[+-]?\d+\s*$/.test(value) && Number.isSafeInteger(sum)) return sum;
  throw new Error(`The key ${key} doesn't hold a whole number.`);
}

/** @param {any} error */
function isCertificateError(error) {
  return /CERT|UNABLE_TO_VERIFY/.test(error.cause?.code);
}

function now() {
  return performance.now() / 1000;
}

/** @param {number} seconds */
function sleep(seconds) {
  return new Promise((resolve) => setTimeout(resolve, seconds * 1000));
}

function ignore() {}
