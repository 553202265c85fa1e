import { BelfryError } from "./errors.js";

/** Reports whether value is an object and no array. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns the JSON object in text, or an empty one. */
export function decode(text: string): Record<string, unknown> {
  try {
    const value: unknown = JSON.parse(text);
    return isObject(value) ? value : {};
  } catch {
    return {};
  }
}

/** Returns value as JSON, or throws a BelfryError. */
export function encode(value: object): string {
  try {
    return JSON.stringify(value, refuseLoss);
  } catch (error) {
    throw new BelfryError("invalid", "", `cannot be written as JSON: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** Throws for what JSON.stringify would silently drop, or turn into null or {}. */
function refuseLoss(this: Record<string, unknown>, name: string, value: unknown): unknown {
  const given = this[name]; // value is what its toJSON returned
  const number = given instanceof Date ? given.getTime() : value;
  if (typeof number === "number" && !Number.isFinite(number)) throw new Error(`"${name}" is ${String(given)}`);
  if (typeof value === "function" || typeof value === "symbol") throw new Error(`"${name}" is a ${typeof value}`);
  if (value instanceof Map || value instanceof Set || value instanceof Promise) {
    throw new Error(`"${name}" is a ${value.constructor.name}`);
  }
  return value;
}
