import { userInfo } from 'node:os';
import { digestJson, messageOf, type Outcome, ok, refusal, refused, withWindowsVariables } from '@idunn/kernel';
import { creationTime, hasExited, kernel32, windowsError } from '@idunn/kernel/ownership';
import { createPrivate } from '@idunn/system/files';
import type { FileDigests } from '../process/file-digests.ts';
import { notStartable } from '../process/program-file.ts';
import type { StartRequest } from '../supervisor/port.ts';
import { commandLine, environmentBlock, unstartable } from './command-line.ts';
import { createJob } from './job.ts';
import { calls, createSuspended, giveJob, imageOf, readNumber, type Suspended } from './process.ts';
import type { StartRecord } from './record.ts';

export interface LaunchDeps {
  readonly file: string;
  readonly bootId: string;
  readonly digests: FileDigests;
}

/** The caller closes `process`. */
type Launched = Outcome<{ readonly record: StartRecord; readonly process: number }>;

/**
 * Creates the process suspended in its job, records it, resumes it, and gives it a handle of the job. Until that last
 * step this agent holds the only handle, so its death ends the process. A crash therefore leaves no record and a
 * process that never ran, or a record and a process that has ended, or a record and a process that runs (I1, I6).
 */
export async function launch(request: StartRequest, deps: LaunchDeps): Promise<Launched> {
  const { argv, environment, cwd } = request.command;
  const { activation } = request.activation;
  const [program] = argv;
  const why = unstartable(argv, environment);
  if (why !== null) return notStartable(program, why);
  const handles: number[] = [];
  try {
    const job = createJob(activation, request.launch.limits);
    if (job === null) return beingStarted(activation);
    handles.push(job);
    const block = environmentBlock(withWindowsVariables(environment));
    const words = { program, commandLine: commandLine(argv), environmentBlock: block, cwd };
    const created = createSuspended({ ...words, log: request.log, job });
    const { thread, process } = created;
    handles.push(thread, process);
    const record = await recordOf(request, created, deps);
    if (!(await createPrivate(deps.file, `${JSON.stringify(record)}\n`))) return beingStarted(activation);
    if (calls().ResumeThread(thread) === -1) throw windowsError('ResumeThread');
    if (!giveJob(job, process) && !hasExited(process)) throw windowsError('DuplicateHandle');
    handles.pop();
    return ok({ record, process });
  } catch (error) {
    return notStartable(program, messageOf(error));
  } finally {
    for (const handle of handles) kernel32().CloseHandle(handle);
  }
}

async function recordOf(request: StartRequest, { pid, process }: Suspended, deps: LaunchDeps): Promise<StartRecord> {
  const session = readNumber('ProcessIdToSessionId', (value) => calls().ProcessIdToSessionId(pid, value));
  const where = { bootId: deps.bootId, session, user: userInfo().username };
  return {
    schema: 'idunn.windows-start/v1',
    target: request.target,
    activation: request.activation.activation,
    release: request.release,
    identity: { kind: 'windows-process', pid, startTime: creationTime(process), ...where },
    executable: (await deps.digests.of(imageOf(process))).digest,
    argv: digestJson(request.command.argv),
    entry: request.command.entry,
    log: request.logLimits,
  };
}

const beingStarted = (activation: string): Outcome<never> =>
  refused(refusal('activation-start-unknown', `Another start of activation ${activation} has made its job or record.`));
