import type { DeepReadonly, FleetStatus, LiveMessage } from '@idunn/client';
import type { ReadTarget } from './status.ts';

/** Keeps each message small enough for a browser to read between two frames. */
const TARGETS_IN_A_MESSAGE = 100;
const CHARACTERS_IN_A_MESSAGE = 256 * 1024;
/** A client that is further behind than this many removals gets the full status again. */
const KEPT_REMOVALS = 1_000;

interface Versioned<T> {
  readonly value: T;
  readonly text: string;
  readonly version: number;
}

/** The cached status. Each part records the version that last changed it, so a client needs no queue. */
export class LiveCopy {
  #version = 0;
  #oldestResumable = 0;
  #fleet: Versioned<DeepReadonly<FleetStatus>> | undefined;
  readonly #targets = new Map<string, Versioned<ReadTarget>>();
  readonly #removed = new Map<string, number>();

  get version(): number {
    return this.#version;
  }

  targets(): ReadTarget[] {
    return [...this.#targets.values()].map(({ value }) => value);
  }

  setFleet(fleet: DeepReadonly<FleetStatus>): void {
    this.#fleet = this.#keep(this.#fleet, fleet);
  }

  /** Stores the `found` targets, and removes the `queried` targets that were not found. */
  setTargets(queried: readonly string[], found: readonly ReadTarget[]): void {
    for (const status of found) {
      this.#targets.set(status.target, this.#keep(this.#targets.get(status.target), status));
      this.#removed.delete(status.target);
    }

    const present = new Set(found.map(({ target }) => target));
    for (const target of queried) {
      if (!present.has(target) && this.#targets.delete(target)) this.#removed.set(target, ++this.#version);
    }

    for (const [target, version] of this.#removed) {
      if (this.#removed.size <= KEPT_REMOVALS) break;
      this.#removed.delete(target);
      this.#oldestResumable = version;
    }
  }

  /** The messages that update a client from `clientVersion`, or from nothing if that is `null`. Never empty. */
  since(clientVersion: number | null, at: string): DeepReadonly<LiveMessage>[] {
    const reset = clientVersion === null || clientVersion < this.#oldestResumable || clientVersion > this.#version;
    const isNew = (version: number): boolean => reset || version > clientVersion;
    const pieces = inPieces([...this.#targets.values()].filter(({ version }) => isNew(version)));
    const removed = reset ? [] : [...this.#removed].filter(([, version]) => isNew(version)).map(([target]) => target);
    const firstMessageFields = {
      ...(reset && { reset }),
      ...(this.#fleet !== undefined && isNew(this.#fleet.version) && { fleet: this.#fleet.value }),
      removed,
    };
    return pieces.map((targets, index) => ({
      schema: 'idunn.live/v1',
      at,
      ...(index === 0 ? firstMessageFields : { removed: [] }),
      targets,
      complete: index === pieces.length - 1,
    }));
  }

  #keep<T>(before: Versioned<T> | undefined, value: T): Versioned<T> {
    const text = JSON.stringify(value);
    return text === before?.text ? before : { value, text, version: ++this.#version };
  }
}

/** Splits the targets into pieces of one message each. There is always at least one piece, which may be empty. */
function inPieces(targets: readonly Versioned<ReadTarget>[]): ReadTarget[][] {
  let piece: ReadTarget[] = [];
  let characters = 0;
  const pieces = [piece];
  for (const { value, text } of targets) {
    if (piece.length >= TARGETS_IN_A_MESSAGE || characters >= CHARACTERS_IN_A_MESSAGE) {
      piece = [];
      characters = 0;
      pieces.push(piece);
    }
    piece.push(value);
    characters += text.length;
  }
  return pieces;
}
