import * as http from "node:http";
import * as https from "node:https";
import { BelfryError } from "./errors.js";
import { decode, isObject } from "./json.js";

const CONNECT_TIMEOUT_MS = 5_000;
const IDLE_TIMEOUT_MS = 5_000;
const MAX_CONNECTIONS = 64;
const MAX_RESPONSE_BYTES = 16 << 20;

/** What a status means without belfry's error. It comes from a proxy, which may have passed the request on. */
const PROXY_CODES: Record<number, string> = {
  400: "invalid",
  401: "unauthorized",
  403: "forbidden",
  404: "not_found",
  413: "too_large",
  429: "limit",
  502: "unknown_outcome",
  503: "unknown_outcome",
  504: "unknown_outcome",
};

/** Reports whether a body is belfry's response to the request. */
export type Check = (answer: Record<string, unknown>) => boolean;

/** Makes single requests to one node. */
export class Node {
  readonly #url: URL;
  readonly #name: string;
  readonly #key: string;
  readonly #timeoutMs: number;
  readonly #agent: http.Agent;

  constructor(url: string, options: { key: string; timeoutMs: number; ca: string | undefined }) {
    if (!/^(?=[!-~]+$)https?:\/\/[^/@?#,]+(\/[^?#]*)?$/.test(url) || !URL.canParse(url)) {
      // The URL is not quoted, because it may hold a password.
      throw new BelfryError("invalid", "urls", "each must be a URL such as http://127.0.0.1:8600");
    }
    this.#url = new URL(url);
    this.#name = url.replace(/\/+$/, "");
    this.#key = options.key;
    this.#timeoutMs = options.timeoutMs;
    const pool = { keepAlive: true, maxSockets: MAX_CONNECTIONS, timeout: IDLE_TIMEOUT_MS };
    this.#agent = this.#url.protocol === "https:" ? new https.Agent({ ...pool, ca: options.ca }) : new http.Agent(pool);
  }

  /** Returns the body of a node's success, or throws a BelfryError. */
  async post(path: string, body: string, expected: Check): Promise<object> {
    const [response, text] = await this.#exchange(path, body);
    const answer = decode(text);
    const status = response.statusCode ?? 0;
    const wait = milliseconds(response.headers["retry-after"] ?? "");
    if (status < 300 && expected(answer)) return answer;
    if (status >= 400 && answer.type === "about:blank" && typeof answer.code === "string") {
      const first = Array.isArray(answer.errors) && isObject(answer.errors[0]) ? answer.errors[0] : answer;
      const reason = typeof first.detail === "string" ? first.detail : `${this.#name} returned ${status}`;
      throw new BelfryError(answer.code, typeof first.pointer === "string" ? first.pointer : "", reason, wait);
    }
    // INV client-foreign-answer: a response of another server is never a success.
    const code = status < 300 ? "unknown_outcome" : (PROXY_CODES[status] ?? "internal");
    const what = status >= 300 && status < 400 ? "a redirect, which is not followed" : "not a response of belfry";
    throw new BelfryError(code, "", `${this.#name} returned ${status}, ${what}: check the URL and any proxy`, wait);
  }

  #exchange(path: string, body: string): Promise<[http.IncomingMessage, string]> {
    const secure = this.#url.protocol === "https:";
    const request = (secure ? https : http).request(this.#url, {
      method: "POST",
      path: this.#url.pathname.replace(/\/+$/, "") + path,
      headers: { Authorization: `App ${this.#key}`, "Content-Type": "application/json" },
      agent: this.#agent,
    });
    let connected = false;
    let timer: NodeJS.Timeout;
    return new Promise<[http.IncomingMessage, string]>((resolve, reject) => {
      const fail = (cause: string) => {
        reject(
          connected
            ? new BelfryError("unknown_outcome", "", `no response from ${this.#name} (${cause}): the request may or may not have been applied`)
            : new BelfryError("unavailable", "", `cannot connect to ${this.#name}: ${cause}`),
        );
        request.destroy();
      };
      const onError = (error: NodeJS.ErrnoException) => {
        fail(error.message || (error.code ?? error.name)); // an error for several addresses has no message
      };
      timer = setTimeout(fail, this.#timeoutMs, "timeout");
      request.on("error", onError);
      request.on("socket", (socket) => {
        connected = !socket.connecting;
        if (connected) return;
        const connecting = setTimeout(fail, CONNECT_TIMEOUT_MS, "timeout").unref();
        socket.once(secure ? "secureConnect" : "connect", () => {
          connected = true;
          clearTimeout(connecting);
        });
      });
      request.on("response", (response) => {
        const chunks: Buffer[] = [];
        let size = 0;
        response.on("error", onError);
        response.on("data", (chunk: Buffer) => {
          size += chunk.length;
          if (size > MAX_RESPONSE_BYTES) fail("it is too large");
          else chunks.push(chunk);
        });
        response.on("end", () => {
          resolve([response, Buffer.concat(chunks).toString()]);
        });
      });
      request.end(body);
    }).finally(() => {
      clearTimeout(timer);
    });
  }
}

/** Reads a Retry-After header, which is a number of seconds or a date. */
function milliseconds(retryAfter: string): number {
  if (/^\d+$/.test(retryAfter)) return Number(retryAfter) * 1000;
  return Math.max(0, Date.parse(retryAfter) - Date.now()) || 0;
}
