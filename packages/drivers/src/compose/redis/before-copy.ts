// Makes the Redis and Valkey servers of a project save, so that a copy of its files holds their data.

import type { UnsavedServer } from '@idunn/authority';
import { MARKS } from '@idunn/kernel/messages';
import { z } from 'zod';
import { readJson } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { type Freezable, processesOf } from '../data/freezer.ts';
import { runningContainers } from '../data/thaw.ts';
import { type RunInContainer, runIn } from '../postgres/containers.ts';
import { directoryOfServer, type RedisProcess, redisProcesses } from './processes.ts';
import { saveServer } from './save.ts';

/** A server that saves elsewhere in its container's own files is taken for a part of an app, such as its cache. */
const USUAL_DIRECTORY = /^\/(?:data|bitnami\/\w+\/data)$/;

const words = z.array(z.string()).nullish();
const inspected = z.object({ Config: z.object({ Env: words, Entrypoint: words, Cmd: words }) });

export interface SaveRequest {
  readonly target: string;
  /** The Compose project, if that is not the target's own. */
  readonly project?: string;
  /** The directory that is about to be copied. */
  readonly from: string;
}

/** The notes of a copy that may lack the data of these servers. */
export const unsavedNotes = (servers: readonly UnsavedServer[]): readonly string[] => [
  ...new Set(servers.map(({ container, because }) => `${MARKS.unsaved}${container}: ${because}`)),
];

/** The servers save side by side, and keep serving. Returns those whose data the copy may lack. */
export async function saveBeforeCopy(
  context: ComposeContext,
  { target, project, from }: SaveRequest,
  signal: AbortSignal,
): Promise<readonly UnsavedServer[]> {
  // If Docker does not answer, the copy reports that.
  const containers = await runningContainers(context, target, project);
  const saves = (containers.ok ? containers.value : []).flatMap((container) =>
    redisProcesses(processesOf(container)).map(async (server) => {
      const because = await whyUnsaved(context, { container, server, from }, signal);
      return because === null ? [] : [{ container: container.service, because }];
    }),
  );
  return (await Promise.all(saves)).flat();
}

async function whyUnsaved(
  context: ComposeContext,
  { container, server, from }: { readonly container: Freezable; readonly server: RedisProcess; readonly from: string },
  outer: AbortSignal,
): Promise<string | null> {
  const directory = await directoryOfServer(server.pid, from).catch(() => null);
  if (directory === null) return 'Idunn could not look at its directory';
  if (directory.kind === 'unused' || (directory.kind === 'layer' && !USUAL_DIRECTORY.test(directory.path))) return null;
  const found = await readJson(context.engine, { method: 'GET', path: `/containers/${container.id}/json` }, inspected);
  if (!found.ok) return 'Docker did not describe its container';
  const ended = new AbortController();
  const signal = AbortSignal.any([outer, ended.signal]);
  const run: RunInContainer = (argv, options = {}) => runIn(context, container.id, argv, options, signal);
  const saving = saveServer({ run, client: server.client, settings: found.value.Config, directory }, context.timers);
  return saving.finally(() => ended.abort());
}
