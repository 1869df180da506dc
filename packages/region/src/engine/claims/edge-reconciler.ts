import { canonicalJson } from '@idunn/kernel';
import type { Edge, Traffic } from '../../ports/traffic.ts';

/** Keeps the router's edge for one service equal to the last requested one. A refused edge is set again. */
export class EdgeKeeper {
  #wanted: Edge | null | undefined;
  #set: string | null = null;
  #work: Promise<void> | null = null;
  readonly #traffic: Traffic;
  readonly #service: string;

  constructor(traffic: Traffic, service: string) {
    this.#traffic = traffic;
    this.#service = service;
  }

  /** Points the router at the service's home. `undefined` changes nothing. Resolves when the router has answered. */
  keep(edge: Edge | null | undefined): Promise<void> {
    if (edge !== undefined) this.#wanted = edge;
    if (this.#work === null && this.#isBehind()) {
      this.#work = this.#catchUp()
        .catch(() => undefined)
        .finally(() => {
          this.#work = null;
        });
    }
    return this.#work ?? Promise.resolve();
  }

  #isBehind(): boolean {
    return this.#wanted !== undefined && canonicalJson({ edge: this.#wanted }) !== this.#set;
  }

  async #catchUp(): Promise<void> {
    while (this.#isBehind()) {
      const edge = this.#wanted ?? null;
      // After a refusal the router may have either the old or the new destination.
      this.#set = null;
      const answer = await (edge === null ? this.#traffic.removeEdge(this.#service) : this.#traffic.setEdge(edge));
      if (!answer.ok) return;
      this.#set = canonicalJson({ edge });
    }
  }
}
