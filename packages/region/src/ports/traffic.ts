import type { Digest, Evidence, Outcome } from '@idunn/kernel';

/** Where this machine's router sends the requests of one service. */
export interface Edge {
  readonly service: string;
  readonly stamp: number;
  /** The package that says how the service's route listens. */
  readonly release: Digest;
  /** The home and its router's address. `null` if no machine holds the claim. */
  readonly home: { readonly member: string; readonly address: string } | null;
  /**
   * A move is in progress, so a request that finds no server waits, within the route's limits. Otherwise it gets 503.
   */
  readonly moving: boolean;
  /** This machine serves that package of a static site from its own disk. */
  readonly site?: Digest;
}

/** What a member's router reports about itself, signed with the region key for this one query. */
export interface RouterAnswer {
  readonly member: string;
  readonly run: string;
  /** The highest stamp that the router knows of each service. */
  readonly stamps: Readonly<Record<string, number>>;
}

/** This machine's router, as part of the region. It keeps the table, and keeps running while the daemon is down. */
export interface Traffic {
  /** The addresses of the other members' routers, with which it exchanges stamps every second. */
  setPeers(peers: readonly { readonly member: string; readonly address: string }[]): Promise<Outcome<'set'>>;
  /** The router ignores a destination with a lower stamp than it knows (R6). */
  setEdge(edge: Edge): Promise<Outcome<'set'>>;
  removeEdge(service: string): Promise<Outcome<'removed'>>;
  /** Asks another member's router directly. No valid answer within 2 s is `unknown`. */
  ask(address: string): Promise<Evidence<RouterAnswer>>;
  /** Calls `listener` when another router reports a higher stamp than this one knew. */
  subscribe(listener: (heard: { readonly service: string; readonly stamp: number }) => void): void;
}
