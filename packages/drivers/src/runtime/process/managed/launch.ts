import { type Outcome, ok } from '@idunn/kernel';
import type { ManagerContract } from '@idunn/release';
import type { RunsAs } from '../../../system/user/words.ts';
import type { LaunchWords } from '../../activations/launch-words.ts';
import type { ManagedStart, ProcessManager } from '../../supervisor/manager.ts';
import type { StartRequest } from '../../supervisor/start-request.ts';
import { type LauncherBirth, orderLauncher, orderTask } from '../gate/launcher-birth.ts';
import { executed } from '../launched.ts';
import type { ProcessFiles } from '../process-files.ts';
import type { ProcessContext } from '../start.ts';
import type { Ticket } from '../ticket.ts';
import { bindsFor } from '../writable/binds.ts';
import { pathsOf, withoutWrites } from './paths.ts';

export interface LaunchOrder extends Pick<ManagedStart<ManagerContract>, 'attached' | 'isolation'> {
  /** A task is a companion, job, migration or command. It has no gate and no port. */
  readonly role: 'service' | 'task';
  readonly request: StartRequest;
  readonly files: ProcessFiles;
  readonly runs: RunsAs | null;
  /** A program of Idunn's that runs in the program's place, and the directory with its files. */
  readonly wrapper?: { readonly replace: (words: LaunchWords) => Promise<LaunchWords>; readonly directory: string };
}

export interface ManagedLaunch {
  /** The program's own argv and environment, and what its ticket keeps to recognise it. */
  readonly words: LaunchWords;
  readonly marks: Pick<Ticket, 'script' | 'becomes' | 'image'>;
  /** The launcher of a gated start. */
  readonly gated: LauncherBirth | null;
  readonly start: Omit<ManagedStart<ManagerContract>, 'name' | 'contract'>;
}

/** Prepares what a manager needs to start one program of a release. Starts nothing. */
export async function prepareLaunch(
  { images }: ProcessManager,
  { role, request, files, runs, attached, isolation, wrapper }: LaunchOrder,
  { options, digests }: Pick<ProcessContext, 'options'> & Partial<Pick<ProcessContext, 'digests'>>,
): Promise<Outcome<ManagedLaunch>> {
  const program = await (images?.program(request) ?? executed(request.command, digests));
  if (!program.ok) return program;
  const { marks } = program.value;
  const words = (await wrapper?.replace(program.value.words)) ?? program.value.words;
  const binds = await bindsFor({ ...request, copy: isolation?.copy ?? undefined }, runs, options);
  if (!binds.ok) return binds;
  const isGated = request.start === 'gated';
  const isImageTask = images !== undefined && role === 'task';
  const ordered = isImageTask
    ? await orderTask(request, words, files, runs, images.inside, attached === undefined ? null : images.inside.streams)
    : isGated || images !== undefined
      ? await orderLauncher(request, words, [], files, runs, images?.inside)
      : ok(null);
  if (!ordered.ok) return ordered;
  const launcher = ordered.value;
  const { read, write } = pathsOf(request, words, launcher?.words ?? null, files, options);
  const needed = { read: [read, isImageTask ? files.orders : [], wrapper?.directory ?? []].flat(), write };
  const paths = attached?.isReadOnly === true ? withoutWrites(needed, request.state) : needed;
  const start = {
    request,
    words: launcher?.words ?? words,
    runs,
    paths,
    ...binds.value,
    ...(attached && { attached }),
    ...(isolation && { isolation }),
  };
  return ok({ words, marks, gated: isGated ? launcher : null, start });
}
