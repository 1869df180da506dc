import { posix } from 'node:path';
import { declaredOf } from '../../declared/index.ts';
import { evidence, type Facts, firstTracked, placeOf, type SourceText, textOf } from '../../facts.ts';

/** A setting's value as it is written, and its location. */
export interface DjangoSetting {
  readonly value: string;
  readonly file: string;
  readonly where: string;
}

export interface DjangoSettings {
  /** The module that production uses. */
  readonly module: string;
  /** The module's file, preceded by the files that it imports with `*`. Comments are removed. */
  readonly files: readonly SourceText[];
}

const NAMES_MODULE = /["']DJANGO_SETTINGS_MODULE["']\s*[,\]]\s*=?\s*["']([\w.]+)["']/;
/** Files of platforms that are read only for the name of the settings. */
export const NAME_SETTINGS = /^(?:\.do|\.ebextensions)\/|uwsgi[\w-]*\.ini$|^app\.yaml$/;
const SETS_MODULE = /DJANGO_SETTINGS_MODULE(?:["' :=]+|[^]{0,100}?value: *["']?)(\w+\.[\w.]+)/;
const STRING = /"""[^]*?"""|'''[^]*?'''|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'/g;
const STRING_OR_COMMENT = new RegExp(`(${STRING.source})|#.*`, 'g');
const TOKEN = new RegExp(`${STRING.source}|[^]`, 'g');
const READS_VARIABLE = /\b(?!Path\b|join\b)\w+\s*[([]\s*["']([A-Z][A-Z0-9_]+)["']/;
/** How deeply one setting may refer to others. */
const DEPTH = 8;

const fileOf = (facts: Facts, path: string): string | null =>
  firstTracked(facts, [`${path}.py`, `${path}/__init__.py`]);

/**
 * Finds the settings for production. In order of preference: the module that a deployment file declares, a production
 * module beside the one that the code names, and then the named or conventional module.
 */
export function djangoSettings(facts: Facts): DjangoSettings | null {
  const entries = ['wsgi.py', 'asgi.py', 'manage.py'].flatMap((name) =>
    facts.texts.filter(({ path }) => posix.basename(path) === name),
  );
  const declared = declaredOf(facts).variables.find(({ name }) => name === 'DJANGO_SETTINGS_MODULE')?.value;
  const inPlatformFile = evidence(
    facts.texts.filter(({ path }) => NAME_SETTINGS.test(path)),
    SETS_MODULE,
  );
  const conventional = facts.tracked
    .map((path) => /^\w+\/settings(?=\.py$|\/__init__\.py$)/.exec(path)?.[0])
    .find(Boolean);
  const named = (evidence(entries, NAMES_MODULE)?.match[1] ?? declared ?? inPlatformFile?.match[1])?.replaceAll(
    '.',
    '/',
  );
  const settingsPackage = (named ?? conventional)?.replace(/\/settings\/\w+$/, '/settings');
  if (settingsPackage === undefined) return null;
  const path = [
    declared?.replaceAll('.', '/'),
    `${settingsPackage}/production`,
    `${settingsPackage}/prod`,
    named ?? `${settingsPackage}/base`,
    settingsPackage,
  ].find((candidate) => candidate && fileOf(facts, candidate) !== null);
  return path === undefined ? null : { module: path.replaceAll('/', '.'), files: withImports(facts, path, new Set()) };
}

function withImports(facts: Facts, module: string, seen: Set<string>): readonly SourceText[] {
  const path = fileOf(facts, module);
  if (path === null || seen.has(path)) return [];
  seen.add(path);
  const text = (textOf(facts, path) ?? '').replaceAll(STRING_OR_COMMENT, '$1');
  const imported = [...text.matchAll(/^\s*from\s+(\.*)([\w.]+)\s+import\s+\*/gm)].flatMap(
    ([, dots = '', name = '']) => {
      const from = dots === '' ? '.' : posix.join(path, '../'.repeat(dots.length));
      return withImports(facts, posix.join(from, name.replaceAll('.', '/')), seen);
    },
  );
  return [...imported, { path, text }];
}

/** The expression at the start of a text, up to a comma, newline or bracket that does not belong to it. */
function expression(text: string): string {
  let depth = 0;
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if (/^[([{]$/.test(token)) depth += 1;
    else if (/^[)\]}]$/.test(token)) depth -= 1;
    if (depth < 0 || (depth === 0 && /^[,\n]$/.test(token))) return text.slice(0, index).trim();
  }
  return text.trim();
}

/** The expression after each match. */
export const valuesAfter = (files: readonly SourceText[], before: RegExp): readonly DjangoSetting[] =>
  files.flatMap(({ path, text }) =>
    [...text.matchAll(before)].map(({ 0: matched, index }) => ({
      value: expression(text.slice(index + matched.length)),
      file: path,
      where: placeOf(path, text, index),
    })),
  );

/** A setting's last assignment, which is the one that applies. `null` if it has none. */
export const settingOf = ({ files }: DjangoSettings, name: string): DjangoSetting | null =>
  valuesAfter(files, new RegExp(`^[ \\t]*${name}[ \\t]*(?::[^=\\n]+)?=(?!=)\\s*`, 'gm')).at(-1) ?? null;

/** The environment variable that a setting is read from. */
export const variableOf = (setting: DjangoSetting | null): string | null =>
  READS_VARIABLE.exec(setting?.value ?? '')?.[1] ?? null;

/**
 * The path that a pathlib or os.path expression evaluates to, relative to the project's top. `null` if it is unknown.
 */
export function pathOf(settings: DjangoSettings, { value, file }: DjangoSetting, depth = 0): string | null {
  const parts = (value.match(STRING) ?? []).map((text) => text.slice(1, -1).replace(/^(?:\{\w+\}|%s)/, ''));
  const withoutStrings = value.replaceAll(STRING, (text) => /\{\w+\}/.exec(text)?.[0] ?? '');
  // Count the steps to a parent directory: `.parent`, `dirname(`, `pardir`, `.parents[N]` and `(…) - N`.
  const levelsUp = [
    ...withoutStrings.matchAll(/\.parent\b|\bdirname\(|\bpardir\b|\.parents\[(\d)\]|\) - (\d)/g),
  ].reduce((sum, [, index, minus]) => sum + (minus === undefined ? Number(index ?? 0) + 1 : Number(minus)), 0);
  const name = /\b(?:__file__|[A-Z][A-Z_]+)\b/.exec(withoutStrings)?.[0];
  // Without `__file__` or a setting to start from, the path must consist of literals. A variable makes it unknown.
  if (name === undefined)
    return parts.length === 0 || /\b[a-z_]+\b(?![.(])/.test(withoutStrings) ? null : posix.join(...parts);
  const referenced = depth < DEPTH ? settingOf(settings, name) : null;
  const base = name === '__file__' ? file : referenced && pathOf(settings, referenced, depth + 1);
  return base === null ? null : posix.join(base, '../'.repeat(levelsUp), ...parts);
}
