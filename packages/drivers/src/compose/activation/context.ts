import type { HealthContract, PublishedPort } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import type { ActivationNotes, NotedAddress } from './notes.ts';

export interface ServedPort extends PublishedPort {
  /** The container's address. */
  readonly host: string;
  /** The container's default route does not lead to the machine, so it could not answer a client's own address. */
  readonly routesElsewhere?: boolean;
}

/** The router's routes for a project's published TCP ports, and its hold of the websites. */
export interface PortRoutes {
  /** Makes these the target's only port routes. A route that holds connections keeps holding them until `open`. */
  prepare(target: string, ports: readonly ServedPort[]): Promise<Outcome<unknown>>;
  /** Lets connections through to the container, also those that have waited. */
  open(target: string, port: ServedPort): Promise<Outcome<unknown>>;
  /** Makes new connections to these ports wait. */
  hold(target: string, ports: readonly PublishedPort[]): Promise<void>;
  /** Lets exactly these websites answer while the others wait for the next publication. */
  spare(target: string, websites: readonly string[]): Promise<void>;
  /** For a project that stops altogether: holds its routes if it is expected back, and otherwise removes them. */
  suspend(target: string): Promise<Outcome<unknown>>;
}

/** What the activations of projects need of their host. */
export interface ActivationHost {
  readonly ports: PortRoutes;
  /** Sends the health contract's probe. Returns `true`, or what was wrong. */
  readonly probe: (health: HealthContract, website: NotedAddress) => Promise<true | string>;
}

export interface ActivationContext extends ActivationHost {
  readonly compose: ComposeContext;
  readonly notes: ActivationNotes;
}
