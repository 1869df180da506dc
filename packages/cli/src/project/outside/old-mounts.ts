// Stores the untracked files that the old project of a take-over mounts read-only, as a first `up` stores a folder's.
import { type Answer, answered } from '@idunn/client';
import type { ProjectClone } from '../../edge/project-clone.ts';
import { someFiles } from '../../render/format.ts';
import { type Interview, readIn, type SurveyAnswer } from '../values.ts';
import type { InputChange } from './input.ts';
import { openMemory } from './memory.ts';
import { storeChanges } from './store.ts';

export async function storeOldMounts(
  interview: Interview & { readonly clone: ProjectClone },
  { oldProject }: Pick<SurveyAnswer, 'oldProject'>,
): Promise<Answer<unknown>> {
  const { context, target, clone, dialogue } = interview;
  const files = (oldProject?.mountedFiles ?? []).map((one) => ({ ...one, bytes: Buffer.from(one.content, 'base64') }));
  if (files.length === 0) return answered(null);
  dialogue.say(`Storing ${someFiles(files.map(({ path }) => path))} from the old project on the server.`);
  const memory = await openMemory(context, target, clone.top);
  const server = await context.client.projectInputs(target, { salt: memory.salt });
  if (!server.ok) return server;
  const changes = files.flatMap(({ path, bytes, mode }): InputChange[] => [
    { kind: 'file', path, bytes },
    { kind: 'mode', path, text: mode },
  ]);
  const stored = await storeChanges(interview, server.value, new Map(), changes);
  if (!stored.ok) return stored;

  // Where this folder has the server's own file, and no version for development, a later `up` may store its changes.
  const supplied = [...memory.supplied];
  for (const { path, bytes } of files) if ((await readIn(clone, path))?.equals(bytes)) supplied.push(path);
  await memory.save({ ...memory, supplied });
  return stored;
}
