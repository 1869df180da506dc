import { execFile } from 'node:child_process';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { promisify } from 'node:util';
import { commitAll, git } from '../../../scripts/lib/ghostlight-source.mjs';

const VITE = join(import.meta.dirname, '../../../node_modules/vite/bin/vite.js');

/** What Vite wrote for one commit: the text of each file by its URL path. */
export interface Build {
  readonly commit: string;
  readonly files: ReadonlyMap<string, string>;
}

const RECIPE = `schema = "idunn.recipe/v1"
target = "site"

[[artifact]]
id = "site"
path = "dist"
kind = "directory"

[static_release]
artifact = "site"
fallback = "index.html"
`;

/** A page, a script, a style sheet and a chunk that is loaded on demand. Each differs from build to build. */
const sources = (edition: number): Readonly<Record<string, string>> => ({
  'deployment/idunn/recipe.toml': RECIPE,
  'index.html': `<!doctype html><title>Edition ${edition}</title><script type="module" src="/src/main.js"></script>`,
  'src/main.js': `import './style.css';
document.onclick = async () => document.body.append('${edition}', (await import('./story.js')).story);`,
  'src/style.css': `body::before { content: "${edition}"; }`,
  'src/story.js': `export const story = '${`Story ${edition}. `.repeat(10_000)}';`,
});

/** Builds with Vite outside Idunn and commits the result, so that the proof knows each build's bytes by itself. */
export async function buildEdition(repository: string, edition: number): Promise<Build> {
  for (const [file, text] of Object.entries(sources(edition))) {
    await mkdir(dirname(join(repository, file)), { recursive: true });
    await writeFile(join(repository, file), text);
  }
  if (edition === 1) git(repository, 'init', '--quiet', '--initial-branch=main');
  await promisify(execFile)(process.execPath, [VITE, 'build'], { cwd: repository });
  const dist = join(repository, 'dist');
  const files = new Map<string, string>();
  for (const entry of await readdir(dist, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name);
    if (entry.isFile()) files.set(`/${relative(dist, file)}`, await readFile(file, 'utf8'));
  }
  return { commit: commitAll(repository, `Edition ${edition}`), files };
}
