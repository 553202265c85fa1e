import { setTimeout as sleep } from "node:timers/promises";
import { BelfryError } from "./errors.js";
import type { Check, Node } from "./http.js";

const FIRST_PAUSE_MS = 100;
const MAX_PAUSE_MS = 5_000;

/** Repeats a request on the nodes of a cluster, beginning with the one that answered last. */
export class Cluster {
  readonly #nodes: readonly Node[];
  readonly #retryForMs: number;
  #last = 0;

  constructor(nodes: readonly Node[], retryForMs: number) {
    this.#nodes = nodes;
    this.#retryForMs = retryForMs;
  }

  /** Sends a request that is safe to repeat, until a node decides on it or the time is up. */
  async post(path: string, body: string, expected: Check): Promise<object> {
    const start = performance.now();
    const turns = this.#nodes.map((node, at) => ({ node, at, ready: start })); // when each may be asked again
    let latest: BelfryError | undefined;
    let unknown: BelfryError | undefined;
    for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(2 * pause, MAX_PAUSE_MS)) {
      for (const turn of [...turns.slice(this.#last), ...turns.slice(0, this.#last)]) {
        if (turn.ready > performance.now()) continue;
        try {
          const answer = await turn.node.post(path, body, expected);
          this.#last = turn.at;
          return answer;
        } catch (error) {
          if (!(error instanceof BelfryError)) throw error;
          latest = error;
        }
        turn.ready = performance.now() + Math.max(latest.retryAfterMs, pause);
        if (latest.code === "unknown_outcome") {
          unknown = latest;
        } else if (latest.code !== "unavailable") {
          this.#last = turn.at;
          if (latest.code !== "limit") throw latest;
          for (const other of turns) other.ready = Math.max(other.ready, turn.ready); // another node is no way around a limit
        }
      }
      const next = Math.max(Math.min(...turns.map((turn) => turn.ready)), performance.now());
      // A later refusal does not undo a request that may have been applied.
      if (latest && next > start + this.#retryForMs) throw unknown ?? latest;
      // A timer can fire a little early.
      while (performance.now() < next) await sleep(Math.max(1, next - performance.now()));
    }
  }
}
