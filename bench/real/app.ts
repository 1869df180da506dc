import type { RealApp } from '../../proofs/lib/real-apps/app.ts';

export type Argv = readonly [string, ...string[]];

/** An app that answers `GET /version` with `version-0`. Its `upgrade` changes one dependency. */
export interface App extends Pick<RealApp, 'origin' | 'needs' | 'images' | 'generate' | 'upgrade'> {
  /** The source file that holds the text `version-0`. */
  readonly versionFile: string;
  /** Left out for an app with a Dockerfile, which Compose runs. */
  readonly byHand?: HandSteps;
}

/** What a person runs in a checkout on the server. */
export interface HandSteps {
  readonly environment?: Readonly<Record<string, string>>;
  /** Once, before the first deployment. */
  readonly setUp?: readonly Argv[];
  /** After each `git pull`, while the old version serves. */
  steps(hasNewDependency: boolean): readonly Argv[];
  start(port: number): Argv;
}

/** One way to deploy an app. It serves version 0 when it is handed over. */
export interface Contestant {
  readonly url: string;
  /** The developer's repository, from which it deploys. */
  readonly repository: string;
  /** The old process may load the new files before its restart. Such an answer does not make the version live. */
  readonly changesInPlace?: true;
  deploy(hasNewDependency: boolean): Promise<unknown>;
  /** Stops the app, and returns the command that starts it again. */
  stop?(): Promise<() => unknown>;
}
