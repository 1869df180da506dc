import type { Browser } from 'playwright-core';
import type { Fleet, Scope } from '../../../../tests/e2e/lib/fleet.ts';
import type { Claim } from '../../proof.ts';
import type { Tab } from '../browser.ts';

export interface JobsContext {
  /** A new fleet whose daemon has not started. Its service `ghostlight` belongs to "a person with other services". */
  readonly fleet: Fleet;
  readonly scope: Scope;
  readonly browser: Browser;
  readonly quick: boolean;
  /** Logs in as an operator. Each complaint that is left in the tab at the end fails the proof. */
  open(this: void): Promise<Tab>;
  /** Runs axe in both themes, on the given tab or else the first. */
  look(this: void, name: string, tab?: Tab): Promise<void>;
}

/** A request that only some people may make. It is a POST if it has a body. */
export interface GuardedRequest {
  readonly path: string;
  readonly body?: object;
  /** The content type, if the route takes no JSON. */
  readonly type?: string;
  /** `viewers` may read it. `nobody` may send it from the page, not even an operator. */
  readonly allowed?: 'viewers' | 'nobody';
}

export interface JobsResult {
  readonly claims: readonly Claim[];
  readonly requests: readonly GuardedRequest[];
  /** Jobs that did not run, each with the reason. */
  readonly skipped?: readonly string[];
}

/** Does a group of everyday jobs in the page. The daemon must still run when it returns. */
export type PageJobs = (context: JobsContext) => Promise<JobsResult>;
