import { containerOfLaunch, isBuildOutput, isFailureLog, type LogName, type LogRequest } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';

export interface LogChoice {
  readonly activation?: string | undefined;
  readonly previous?: boolean | undefined;
  readonly process?: string | undefined;
  readonly replica?: number | undefined;
  readonly since?: number | undefined;
  readonly lines?: number | undefined;
  readonly follow?: boolean | undefined;
}

/** Identifies who wrote a log across launches: a replica, or one container of a Compose project. */
function writerOf({ activation, process, replica }: LogName): string | number | undefined {
  const container = containerOfLaunch(activation);
  return container === null ? replica : `${process} ${container.number}`;
}

const isOfNoLaunch = (log: LogName): boolean => isFailureLog(log) || isBuildOutput(log);

/** Such a log repeats the end of the build's output, so only one of the two is shown. */
const isOfFailedBuild = (log: LogName | undefined): boolean => log?.process === 'build' && isFailureLog(log);

/**
 * Chooses the launches whose logs are shown. That is the named activation if there is one, or else every launch if
 * `since` is given, or else each writer's newest. `all` is in launch order. The returned `activation` is the newest one
 * chosen.
 */
export function chooseLogs(
  target: string,
  all: readonly LogName[],
  { activation: named, previous = false, process, replica, since, lines, follow = false }: LogChoice,
): Outcome<LogRequest & { readonly activation: string }> {
  const available = all.filter((log, at) => !isBuildOutput(log) || !isOfFailedBuild(all[at + 1]));
  const absent = (reason: string): Outcome<never> => refused(refusal('log-absent', reason));
  if (available.length === 0) return absent(`nothing of ${target} was ever started`);
  const isOfReplica = (log: LogName): boolean => replica === undefined || (log.replica ?? 1) === replica;
  if (!available.some(isOfReplica)) return absent(`no log of replica ${replica} of ${target} is kept`);

  // The log of a build or of a failed rehearsal does not replace the service's own log.
  const showsAll = named !== undefined || available.every(isOfNoLaunch);
  const isOfProcess = (log: LogName): boolean =>
    isOfReplica(log) && (process === undefined ? showsAll || !isOfNoLaunch(log) : log.process === process);
  // Show a removed replica's logs only if the caller names an activation, a replica or a start time.
  const showsRemoved = named !== undefined || replica !== undefined || since !== undefined;
  const shown = available.filter((log) => isOfProcess(log) && (showsRemoved || log.scaledAway !== true));
  const launches = [...new Set(shown.map((log) => log.activation))];
  if (launches.length === 0) {
    const names = [...new Set(available.map((log) => log.process))].toSorted().join(', ');
    const hasContainers = available.some((log) => containerOfLaunch(log.activation) !== null);
    const remedy = hasContainers && { remedy: `Name one of them, or run idunn logs ${target} for all.` };
    return refused(refusal('log-absent', `${target} has no log of ${process}, only of ${names}`, { ...remedy }));
  }

  const perWriter = [...Map.groupBy(shown, writerOf).values()].map((logs) =>
    [...new Set(logs.map((log) => log.activation))].at(previous ? -2 : -1),
  );
  const activation = named ?? launches.findLast((launch) => perWriter.includes(launch));
  if (activation === undefined) return absent(`the log of only one launch of ${target} is kept`);
  if (!launches.includes(activation)) return absent(`no log of ${activation} is kept for ${target}`);

  const isChosen = (log: LogName): boolean =>
    isOfProcess(log) && (named === undefined ? perWriter : [named]).includes(log.activation);
  const isPinned = named !== undefined || previous;
  const followed = isPinned ? isChosen : (log: LogName): boolean => isOfProcess(log) && !isOfFailedBuild(log);
  return ok({
    activation,
    logs: available.filter(isPinned || since === undefined ? isChosen : isOfProcess),
    lines: lines ?? null,
    sinceMs: since ?? null,
    follows: follow ? followed : null,
  });
}
