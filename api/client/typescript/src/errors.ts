import type { Event } from "./types.js";

/** An event without a receipt, and why. */
export interface Failure {
  /** Its position in the call. */
  index: number;
  /** A copy with the eventId that was used, which is safe to post again. */
  event: Event & { eventId: string };
  code: string;
  field: string;
  reason: string;
}

/** A call did not succeed. */
export class BelfryError extends Error {
  override readonly name = "BelfryError";
  /** Each event of the call that has no receipt. The others were accepted. */
  declare readonly failures: readonly Failure[];

  constructor(
    /** The API's error code, such as "invalid". After "unknown_outcome", the call may have taken effect. */
    readonly code: string,
    /** What is wrong, such as "/payload", or "". */
    readonly field: string,
    /** The explanation in English. */
    readonly reason: string,
    /** The milliseconds that the server asked to wait, or 0. */
    readonly retryAfterMs = 0,
    failures: readonly Failure[] = [],
  ) {
    super([code, field, reason].filter(Boolean).join(": "));
    // Not enumerable, so that a logged error has no payloads.
    Object.defineProperty(this, "failures", { value: failures });
  }
}
