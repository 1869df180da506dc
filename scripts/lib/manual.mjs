// What the site and the house tests both know of the pages.
import { cpSync, existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeMarkdownRedirects } from './redirects.mjs';
import { ROOT } from './root.mjs';

export { ROOT };

export const PAGES = ['*.md', 'docs/**/*.md'];

const read = (page) => readFileSync(join(ROOT, page), 'utf8');

/** The parts of docs/README.md with the pages that they link. */
export function contents() {
  const parts = read('docs/README.md').split(/^## /m).slice(1);
  return parts
    .map((part) => ({
      title: part.split('\n')[0],
      entries: [...part.matchAll(/\[([^\]]+)\]\(([\w./-]+\.md)\)/g)].map(([, text, file]) => ({
        text,
        page: join('docs', file),
      })),
    }))
    .filter(({ entries }) => entries.length > 0);
}

/** The anchor that forges give a heading. */
export const anchorOf = (title) =>
  title
    .toLowerCase()
    .replace(/[^\p{L}\p{N}_ -]/gu, '')
    .replaceAll(' ', '-');

/** Why a relative link of a page is dead; `null` if it is not. */
export function linkFault(page, href) {
  const [file, anchor] = href.split('#');
  const to = file === '' ? page : join(page, '..', file);
  if (!existsSync(join(ROOT, to))) return `${page} links ${href}, and there is no ${to}`;
  if (anchor === undefined) return null;
  const prose = read(to).replace(/^ *```[^]*?^ *```$/gm, '');
  const anchors = (prose.match(/(?<=^#+ ).+/gm) ?? []).map(anchorOf);
  return anchors.includes(anchor) ? null : `${page} links ${href}, and ${to} has no such heading`;
}

/** Copies the manual into the package, because messages name its pages. */
export function copyManual(directory) {
  for (const page of globSync([...PAGES, 'docs/**/*.{png,svg}'], { cwd: ROOT })) {
    cpSync(join(ROOT, page), join(directory, page));
  }
  writeMarkdownRedirects(join(directory, 'docs'));
}
