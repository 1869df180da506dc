// Turns a backup of a project into one that a preview may have. Only a whole result leaves the scratch directory.
import { join } from 'node:path';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { type BackupManifest, runArchiver, stateOf } from '@idunn/stores';
import { OUTSIDE } from '@idunn/stores/exact';
import { makeDirectory, placePrivate } from '@idunn/system/files';
import { SCRUB_LIMIT_MS, type ScrubBackup, scrubbedFacts } from '../../runtime/rehearsal/migrate/scrub-backup.ts';
import { orThrow } from '../data/base-backup.ts';
import type { ProjectStore } from '../data/store.ts';
import { dataDirectory } from '../names.ts';
import { readValues } from '../read/values.ts';
import { enclose, takeOut } from './carried-dumps.ts';
import { loadCopy, type ProjectScrub, scrubCopy } from './phases.ts';

/** The shortest secret that is searched for in the data. A shorter one, such as `postgres`, occurs by chance. */
const SEARCHED_CHARACTERS = 12;
/** The password of a URL, or that of a line in an env file. */
const INNER_SECRET = /:\/\/[^\s/@:]*:([^\s/@]+)@|(?:PASS|SECRET|TOKEN|KEY)\w*=["']?([^\s"']+)/g;

/** Scrubs a project's backup. The next daemon removes the files and the containers of a scrub that was killed. */
export const projectScrubber =
  (store: ProjectStore): ScrubBackup =>
  async ({ project, ...request }, outer, use) => {
    if (project === undefined) throw new TypeError('the scrub of a project needs the variables of its preview');
    const [{ context, backup }, { file, plan }] = [store.deps, request];
    const [id, workId] = [context.ids.fresh('scrub'), context.ids.fresh('scrubbed')];
    const overdue = AbortSignal.timeout(SCRUB_LIMIT_MS);
    try {
      const scrubbed = await context.inBackground('verification', outer, async (stop): Promise<Outcome<string>> => {
        const packed = await store.packWaiting(plan.target, stop, file);
        if (!packed.ok) return packed;
        return backup.withUnpacked({ id, file, state: stateOf(plan) }, stop, async ({ manifest }, root, signal) => {
          const places = { data: dataDirectory({ root }), work: await backup.scratch.begin(workId) };
          const job = { ...request, ...places, project, context, signal: AbortSignal.any([signal, overdue]) };
          try {
            return ok(await scrubAndPack(store, job, { id, root, manifest }));
          } catch (error) {
            const why = overdue.aborted ? 'it took more than an hour' : messageOf(error).replace(/\.$/, '');
            return refused(refusal('scrub-failed', `The scrub failed: ${why}.`));
          }
        });
      });
      return scrubbed.ok ? await use(scrubbed.value) : scrubbed;
    } finally {
      await backup.scratch.end(workId);
    }
  };

async function scrubAndPack(
  { deps: { backup } }: ProjectStore,
  job: ProjectScrub,
  { id, root, manifest }: { readonly id: string; readonly root: string; readonly manifest: BackupManifest },
): Promise<string> {
  const { data, work, project } = job;
  const archiver = backup.scratch.contextOf(id, job.signal);
  await makeDirectory(data);
  // A restore of the scrubbed copy would write these to their paths, which are production's.
  await removeTree(join(data, OUTSIDE));
  const { dumps, changedRows } =
    project.half === 'load'
      ? { dumps: await takeOut(data, work), changedRows: manifest.changedRows ?? [] }
      : await scrubAndTrim(job, archiver);
  if (project.half === 'dump') await enclose(data, dumps);
  else if (dumps.length > 0) await loadCopy(job, dumps);
  const file = join(work, 'scrubbed.tar.gz');
  const facts = {
    ...scrubbedFacts(manifest, job.owner, changedRows),
    project: { images: {}, unprotected: [], frozenMs: null },
  };
  await placePrivate(file, '');
  orThrow(await runArchiver({ kind: 'pack-exact', copy: root, file, facts }, archiver));
  return file;
}

async function scrubAndTrim(job: ProjectScrub, archiver: Parameters<typeof runArchiver>[1]) {
  const { data, work, uploads: keepsUploads, progress } = job;
  progress('Scrubbing the copy');
  const { dumps, changedRows, ...mounts } = await scrubCopy(job);
  progress('Writing the copy anew, without deleted rows or production’s passwords');
  const searched = { secrets: await withheldSecrets(job), dumps: dumps.flatMap(({ databases }) => databases) };
  const trim = { data, ...mounts, keepsUploads, draft: join(work, 'database'), ...searched };
  orThrow(await runArchiver({ kind: 'trim-project', ...trim }, archiver));
  return { dumps, changedRows };
}

/** Production's secrets that the preview does not get. An entrypoint may have written one into a volume. */
async function withheldSecrets({ context, plan, project }: ProjectScrub): Promise<Record<string, readonly string[]>> {
  const production = orThrow(await readValues({}, plan.launch.secrets, context.secrets));
  const preview = orThrow(await readValues(project.environment, project.secrets, context.secrets));
  const shared = Object.values(preview.variables);
  const searched = (text: string): readonly string[] =>
    [text, ...[...text.matchAll(INNER_SECRET)].map(([, inUrl, inFile = '']) => inUrl ?? inFile)].filter(
      (value) => value.length >= SEARCHED_CHARACTERS && !shared.some((one) => one.includes(value)),
    );
  return Object.fromEntries(production.secrets.map(({ name, bytes }) => [name, searched(bytes.toString().trim())]));
}
