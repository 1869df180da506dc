import type { Repository, SourceFile } from './repository.ts';

const ASKS = String.raw`(?:[!=]==|&&|\?(?![?.]))`;
const TEST = new RegExp(
  [
    // The plan, the binding, or an answer.
    String.raw`\bprojectOf\(|\.compose\b|\.project\b`,
    String.raw`\b(?:compose|project) ${ASKS}|[!=]== 'compose'|\bisProject`,
    // The machine's records, and the findings of a rehearsal.
    String.raw`\b(?:containers|projects)\??\.has\(|\bdatabase\??\.containers\b`,
  ].join('|'),
);
/** The projects' own folders, and `init`, which translates compose files into recipes. */
const MAY_TEST = /\/(?:compose|projects?|project-binding|init|simulator)\//;

/** The code without comments and strings, but for the string `compose`. */
const withDriverName = ({ code, literals }: SourceFile): string =>
  literals
    .filter(({ text }) => text === 'compose')
    .reduce((all, { at, text }) => all.slice(0, at + 1) + text + all.slice(at + 1 + text.length), code);

/** The product files outside the projects' folders that test for a Compose project, or read what only one has. */
export const filesTestingForProject = ({ files }: Repository): readonly string[] =>
  [...files.values()]
    .filter((file) => file.role === 'product' && file.room !== null && !MAY_TEST.test(file.path))
    .filter((file) => TEST.test(withDriverName(file)))
    .map(({ path }) => path.replace(/^packages\/(\w+)\/src/, '$1'))
    .toSorted();
