// Finds a Coolify template in a project's tree, and writes the files whose content its mounts give inline.
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ProjectFiles } from '@idunn/config';
import { digestJson, isErrno, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { keepNewest } from '@idunn/system';
import { trackedAt, trackedText } from '../tree.ts';
import type { CoolifyTemplate } from './template.ts';

/** The signs of a Coolify template. A file without any of them is not parsed. */
const TEMPLATE_SIGNS = /SERVICE_[A-Z\d]+_|exclude_from_hc|is_?[dD]irectory|\bcontent:|^# slogan: /m;
/**
 * The size limit of a template, which the daemon parses in its own process. The largest real one has a third of this.
 */
const TEXT_LIMIT_CHARACTERS = 256 * 1_024;
const TEMPLATES_REMEMBERED = 16;

const templates = new Map<string, CoolifyTemplate | null>();

type Files = Pick<ProjectFiles, 'files'>;

/** Reads the project as a Coolify template. Returns `null` unless its files were written for Coolify. */
export async function templateIn(tree: string, { files }: Files): Promise<CoolifyTemplate | null> {
  const textAt = (path: string): string => Object(trackedText(tree, path)).text ?? '';
  const texts = new Map(files.map((path) => [path, textAt(path)]));
  const joinedText = [...texts.values()].join('\n');
  if (joinedText.length > TEXT_LIMIT_CHARACTERS || !TEMPLATE_SIGNS.test(joinedText)) return null;

  const dotEnv = textAt(join(dirname(files[0] ?? ''), '.env'));
  const key = digestJson([[...texts], dotEnv]);
  const cached = templates.get(key);
  if (cached !== undefined) return cached;
  const assigned = new Set(Array.from(dotEnv.matchAll(/^(?:export +)?(\w+) *= *\S/gm), ([, name]) => name));
  const template = (await import('./template.ts')).parseTemplate(texts, (name) => assigned.has(name));
  keepNewest(templates, key, template, TEMPLATES_REMEMBERED);
  return template;
}

/**
 * Writes each mount's inline `content` into a staged tree, where it counts as a tracked file. If the commit already has
 * that file, it is left as it is.
 */
export async function writeContents(tree: string, project: Files): Promise<Outcome<'written'>> {
  for (const [source, text] of (await templateIn(tree, project))?.contents ?? []) {
    const path = join(dirname(project.files[0] ?? ''), source);
    const tracked = /^[/~]|[$\0]|(?:^|\/)\.git(?:\/|$)/.test(source) ? 'outside' : trackedAt(tree, path);
    if (tracked === 'file') continue;
    if (tracked !== 'untracked' || !(await writeNew(join(tree, path), text))) {
      const remedy = 'Give that mount the path of a new file beside the compose file, such as ./app.conf.';
      return refused(refusal('compose-invalid', `Idunn cannot write a mount’s content to ${source}.`, { remedy }));
    }
  }
  return ok('written');
}

async function writeNew(file: string, text: string): Promise<boolean> {
  try {
    await mkdir(dirname(file), { recursive: true });
    // Coolify makes each such file executable, and templates use them as entry points.
    await writeFile(file, text, { flag: 'wx', mode: 0o755 });
    return true;
  } catch (error) {
    if (isErrno(error, 'EEXIST', 'ENOTDIR', 'EISDIR', 'ENOENT', 'ELOOP', 'ENAMETOOLONG')) return false;
    throw error;
  }
}
