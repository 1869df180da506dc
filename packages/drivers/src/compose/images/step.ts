import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { type ComposeGrant, PROJECT_ARTIFACTS, projectOf } from '@idunn/config';
import { type Outcome, ok, type Refusal, refused } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import { type RunReport, type RunRequest, stagesDirectory, writeDurably } from '@idunn/release';
import { makeDirectory, readIfThere } from '@idunn/system/files';
import type { StartedStep, StepContext } from '../../build/runner/confinement.ts';
import { runStep } from '../../build/runner/step.ts';
import type { ComposeContext } from '../context.ts';
import { projectDirectory } from '../names.ts';
import { makePreviewImages } from '../preview/images.ts';
import { writeContents } from '../read/coolify/in-tree.ts';
import { loadProject } from '../read/load.ts';
import { makeImages } from './build.ts';
import { imagePlaces } from './names.ts';

/**
 * How many uses of `--no-cache` are remembered. One is not enough, because a plan may name an earlier use after a
 * failed deployment or a rollback.
 */
const CLEARED_LIMIT = 100;

/** Builds and pulls a project's images as an ordinary step, with its log and its limits of time and output. */
export async function runProjectStep(
  context: ComposeContext,
  request: RunRequest & { readonly grant: ComposeGrant },
  signal: AbortSignal,
  line: (text: string) => void,
): Promise<Outcome<RunReport>> {
  const { secrets, directories, clock, timers } = context;
  const failures: Refusal[] = [];
  const start = async (site: StepContext<ComposeGrant>): Promise<Outcome<StartedStep>> => {
    const [stop, stdout] = [new AbortController(), new PassThrough()];
    const writing = writeImages(context, {
      ...site,
      signal: stop.signal,
      line: (text) => void stdout.write(`${text}\n`),
    });
    return ok({
      child: { stdout, stderr: null },
      exit: writing.then((outcome) => {
        if (!outcome.ok) failures.push(outcome.refusal);
        return { code: outcome.ok ? 0 : 1, by: null, error: null };
      }),
      kill: () => stop.abort(),
      async cleared() {
        stdout.end();
        return { contacted: [], note: null, stuck: false, ended: (exit) => exit };
      },
    });
  };

  const surroundings = { ...secrets, stages: stagesDirectory(directories.cache), clock, timers };
  const ran = await runStep(surroundings, { start, isBuiltIn: true }, request, signal, line);
  // `runStep` saw only an exit code, so its general failure is replaced by the cause that `writeImages` gave.
  const [cause] = failures;
  if (ran.ok || ran.refusal.code !== 'step-failed' || cause === undefined) return ran;
  return refused(cause.code === 'step-failed' ? { ...ran.refusal, reason: cause.reason } : cause);
}

async function writeImages(context: ComposeContext, site: StepContext<ComposeGrant>): Promise<Outcome<unknown>> {
  const { request, tree, paths, signal, line } = site;
  const { project } = request;
  if (project === undefined) throw new TypeError('a step of Compose without its project');
  const { target, launch } = project;
  const places = imagePlaces(context);
  await makeDirectory(projectDirectory(context, target));
  await makeDirectory(places.releasesOf(target));
  const written = await writeContents(tree, projectOf(launch) ?? { files: [] });
  if (!written.ok) return written;

  const [loaded, store] = await Promise.all([
    loadProject(context, { target, launch, tree }, signal),
    context.engine.storeDirectory(),
  ]);
  if (!loaded.ok) return loaded;
  if (store !== null) await backgroundWork.getStore()?.addDisk(store, 'engine');

  // `cacheClearedBy` stays in every later plan, so clear the cache only the first time that a value appears. The part
  // after `+` is ignored, because it only marks changed secrets.
  const clearedBy = request.cacheClearedBy?.split('+')[0] ?? '';
  const earlierClears = (await readIfThere(places.cacheClearedOf(target)))?.split('\n') ?? [];
  const clearsCache = clearedBy !== '' && !earlierClears.includes(clearedBy);
  const { redact } = loaded.value;
  const isPublic = projectOf(launch)?.publicImages;
  const work = { context, target, project, tree, loaded: loaded.value, clearsCache, signal, line, redact, isPublic };
  const images = await (launch.isolated ? makePreviewImages(work, site) : makeImages(work));
  if (!images.ok) return refused({ ...images.refusal, reason: redact(images.refusal.reason) });
  await writeFile(join(paths.inputs, PROJECT_ARTIFACTS.images), `${JSON.stringify(images.value, null, 2)}\n`);
  const updatedClears = [clearedBy, ...earlierClears].slice(0, CLEARED_LIMIT).join('\n');
  if (clearsCache) await writeDurably(places.cacheClearedOf(target), updatedClears, 0o600);
  return images;
}
