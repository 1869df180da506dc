import type { Command, EngineApi, Requester } from '@idunn/authority';
import type { AccessBatches } from '@idunn/drivers';
import type { Clock, Outcome, Timers } from '@idunn/kernel';
import type { Circumstances, OldVersionTrial, WayBack } from './obstacles.ts';
import type { LoggedRequest } from './pages.ts';
import type { ProcessFacts } from './process-facts.ts';
import type { ProcessesSeen, ServedVersion, Watch } from './record.ts';

export const LOOK_MS = 1_000;
/** A rise counts only if later requests show it again, and no sooner than this. That leaves out a short burst. */
export const CONFIRM_MS = 3_000;

/** What the binding and the deployment say about the watch for crashes and vanished pages. */
export interface SymptomSettings {
  /** `rehearsal.compare`, with its default. */
  readonly mode: 'stop' | 'warn' | 'off';
  /** The patterns of `rehearsal.skip_paths`. */
  readonly skipped: readonly string[];
  readonly hasWebsite: boolean;
  /** A website lets in only some addresses, so the router itself answers 403 to the others. */
  readonly limitsAddresses?: boolean;
  /** The version, or one that it replaced during that one's watch, was deployed with `--deploy-anyway`. */
  readonly isForced: boolean;
}

/** What the old version must do on a copy. */
export interface TrialDemands {
  /** The requests that fail now, and that it once answered. */
  readonly broken: readonly LoggedRequest[];
  /** The processes that ran in it. If there is no request to replay, it is enough that these keep running. */
  readonly running?: readonly string[] | undefined;
}

/** Everything that the watch of one deployment can read and do. */
export interface Watched {
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly timers: Timers;
  accessLog(sinceMs: number, signal: AbortSignal): Promise<Outcome<AccessBatches>>;
  circumstances(): Promise<Circumstances>;
  symptomSettings(): Promise<SymptomSettings>;
  /** `null` while exits say nothing about the version: it is asleep, held or unseen, or a command changes it. */
  processes(): Promise<readonly ProcessFacts[] | null>;
  processHistory(): Promise<readonly ProcessesSeen[]>;
  /** A few lines from the end of a process's log, without secrets. Empty if the log cannot be read. */
  lastLines(name: string): Promise<readonly string[]>;
  wayBack(good: ServedVersion, signal: AbortSignal): Promise<WayBack>;
  /** Tries the old version on a copy. The result is cached by version. */
  tryOldVersion(good: ServedVersion, demands: TrialDemands, signal: AbortSignal): Promise<OldVersionTrial>;
  /** Sends the requests to the old version on a copy. Returns those that it is proven to fail too. */
  askOldVersion(
    good: ServedVersion,
    requests: readonly LoggedRequest[],
    signal: AbortSignal,
  ): Promise<readonly LoggedRequest[]>;
  /** After the rollback, drops the secrets' values that came with this deployment, and names those secrets. */
  keepSecretsBack(by: Requester): Promise<Outcome<readonly string[]>>;
  /**
   * Submits the command only while this deployment serves and no other command waits; otherwise `later`. The command
   * gets the values of the secrets that the version `to` ran with.
   */
  submit(command: Command, to?: ServedVersion): Promise<Outcome<{ readonly transaction: string }> | 'later'>;
  readonly transaction: EngineApi['transaction'];
  freshId(): string;
  /** Called at a first rise, which is not recorded. */
  suspect(): void;
  /** Stores the watch. Throws if that failed, or if another deployment has replaced it. */
  keep(watch: Watch): Promise<void>;
}

type State = Watch['shown']['state'];

const VERDICTS: { readonly [state in State]?: ServedVersion['verdict'] } = {
  passed: 'good',
  recovered: 'good',
  errors: 'bad',
  'rolling-back': 'bad',
};

/** Changes what is known about the watched version. */
export const withOwnVersion = (watch: Watch, change: Partial<ServedVersion>): Watch => ({
  ...watch,
  versions: watch.versions.map((one, at) => (at === 0 ? { ...one, ...change } : one)),
});

export function inState(watch: Watch, state: State, because: string): Watch {
  const verdict = VERDICTS[state];
  return {
    ...withOwnVersion(watch, verdict === undefined ? {} : { verdict }),
    shown: { ...watch.shown, state, because },
  };
}

export const watchMsOf = ({ shown }: Watch): number => Date.parse(shown.until) - Date.parse(shown.since);
