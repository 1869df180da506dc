// Asks whether a registry still serves an image. Registries delete images, and then only a copy can replace one.
import { join } from 'node:path';
import { type Digest, parseJsonOrNull } from '@idunn/kernel';
import { imageName } from '@idunn/kernel/dockerfile';
import { makeDirectory, placePrivate, readOwnIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { apiHost, loginFor } from '../../build/registry/credentials.ts';
import { authHeader } from '../../runtime/containers/engine.ts';
import { call, textOf } from '../../runtime/containers/http.ts';
import { hexOf } from '../../runtime/containers/store/blobs.ts';
import type { ComposeContext } from '../context.ts';
import type { EngineImage } from './engine.ts';
import { type ImageEntry, registryDigest } from './list.ts';
import { imagePlaces } from './names.ts';

/** Docker Hub counts each question as a pull, so an answer is kept for a day. */
const ANSWER_KEPT_MS = 24 * 3_600_000;
const QUESTION_LIMIT_MS = 15_000;
/** Docker Hub answers 401 or 403 for a repository that does not exist. */
const GONE_STATUSES = [401, 403, 404];

/** `unknown` covers a registry that is down, cannot be reached or limits its clients (I10). */
const noteSchema = z.object({ answer: z.enum(['served', 'gone', 'unknown']), atMs: z.number() });
type Note = z.infer<typeof noteSchema>;
export type RegistryAnswer = Note['answer'];

const noteFile = (context: ComposeContext, id: Digest): string => join(imagePlaces(context).registry, hexOf(id));

const readNote = (context: ComposeContext, id: Digest): Note | undefined =>
  noteSchema.safeParse(parseJsonOrNull(readOwnIfThere(noteFile(context, id)) ?? '')).data;

export async function noteAnswer(context: ComposeContext, id: Digest, answer: RegistryAnswer): Promise<void> {
  await makeDirectory(imagePlaces(context).registry);
  await placePrivate(noteFile(context, id), JSON.stringify({ answer, atMs: context.clock.wallMs() }));
}

/** Whether only Idunn's own copy could bring this image back. */
export const hasNoRegistry = (context: ComposeContext, { id, pulledAs }: ImageEntry): boolean =>
  pulledAs === null || readNote(context, id)?.answer === 'gone';

/**
 * Asks for `pulledAs`, unless there is a recent answer. Only a public image is asked for without root's login. An image
 * stays `gone` until it is served.
 */
export async function askRegistry(
  context: ComposeContext,
  {
    id,
    pulledAs,
    isPublic,
  }: { readonly id: Digest; readonly pulledAs: string; readonly isPublic?: boolean | undefined },
  signal: AbortSignal,
): Promise<RegistryAnswer> {
  const last = readNote(context, id);
  if (last !== undefined && Math.abs(context.clock.wallMs() - last.atMs) < ANSWER_KEPT_MS) return last.answer;
  const now = await ask(context, pulledAs, isPublic === true, signal);
  const answer = now === 'unknown' && last?.answer === 'gone' ? 'gone' : now;
  if (!signal.aborted) await noteAnswer(context, id, answer);
  return answer;
}

/** Whether the registry of `name` serves this image of Docker's without a login, now. */
export async function isServedToAnybody(
  context: ComposeContext,
  name: string,
  image: EngineImage | null,
  signal: AbortSignal,
): Promise<boolean> {
  const pulledAs = image && registryDigest(name, image);
  if (image === null || pulledAs === null || (await ask(context, pulledAs, true, signal)) !== 'served') return false;
  await noteAnswer(context, image.Id, 'served');
  return true;
}

async function ask(
  { engine, compose }: ComposeContext,
  name: string,
  isAnonymous: boolean,
  outer: AbortSignal,
): Promise<RegistryAnswer> {
  const signal = AbortSignal.any([outer, AbortSignal.timeout(QUESTION_LIMIT_MS)]);
  const { registry = '', repository = '' } = imageName(name) ?? {};
  const atHost = apiHost(registry) + repository.slice(registry.length);
  const login = isAnonymous ? { basic: null } : await loginFor(atHost, compose.configFile, false).catch(() => null);
  if (login === null) return 'unknown';
  const pair = login.basic && Buffer.from(login.basic.slice('Basic '.length), 'base64').toString();
  const headers = pair ? { 'x-registry-auth': authHeader(pair) } : {};
  const request = { method: 'GET', path: `/distribution/${name}/json`, headers, signal, allow: GONE_STATUSES } as const;
  const status = await call(engine.socket, request, (answer) => textOf(answer).then(() => answer.statusCode ?? 0));
  if (!status.ok) return 'unknown';
  return GONE_STATUSES.includes(status.value) ? 'gone' : 'served';
}

/** The `REPOSITORY@DIGEST` by which an image came from the registry of `name`, or `null` if it did not. */
export async function originOf(
  context: ComposeContext,
  name: string,
  image: EngineImage,
  signal: AbortSignal,
): Promise<string | null> {
  const pulledAs = registryDigest(name, image);
  if (pulledAs === null) return null;
  const answer = await askRegistry(context, { id: image.Id, pulledAs }, signal);
  // containerd's store lists an image's own id as a registry's digest, even if it was built or loaded here.
  return answer === 'served' || !pulledAs.endsWith(`@${image.Id}`) ? pulledAs : null;
}
