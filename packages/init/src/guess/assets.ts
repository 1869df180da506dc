import { posix } from 'node:path';
import { CHORES, evidence, type Facts, firstTracked, sources } from '../facts.ts';
import { next } from '../frameworks/next.ts';
import { type BuildStep, declaredFact, type Language } from '../model.ts';
import { npmSteps } from '../stacks/node/steps.ts';
import { NO_STEPS, type StackBuild } from '../stacks/stack.ts';
import { manifestOf, scriptOf } from './manifest.ts';
import { factsIn, stepIn } from './subfolder.ts';

type Assets = StackBuild & { readonly lastSteps: readonly BuildStep[] };

const FRONT_END = /^(?:[\w-]+\/){0,2}(?:front-?end|web(?:-?app|-?ui)?|ui|client|assets|static_src)\/package\.json$/;
const NONE: Assets = { ...NO_STEPS, lastSteps: [] };
const REMOVE = "fs.rmSync('node_modules', { recursive: true, force: true })";
const COPY = 'const [, from, to] = process.argv; fs.existsSync(from) && fs.cpSync(from, to, { recursive: true })';
/** A Dockerfile or a Makefile takes a bundler's output to where the server expects it. */
const COPIES = /^\s*(?:COPY(?= .*--from)|@?cp|@?mv)(?: +-\S+)* +(\S*?\b(dist|build|out))[/.*]* +([\w./-]+)\s*$/m;

const nodeStep = (id: string, ...words: string[]): BuildStep => ({
  id,
  stage: 'build',
  argv: ['node', '-e', ...words],
  timeoutMs: 600_000,
});

/** Builds the CSS and JavaScript that a server embeds, collects or serves. That comes before the server's own build. */
export function assetsOf(facts: Facts, language: Language | null): Assets {
  const { folder: app = '.', facts: top = facts } = facts.outer ?? {};
  const byPlugin = /<artifactId>frontend-maven-plugin|node-gradle\.node/;
  if (language === null || language === 'ruby' || evidence(facts.texts, byPlugin) !== null) return NONE;
  const named = top.tracked.filter((path) => FRONT_END.test(path) && !CHORES.test(path)).map(posix.dirname);
  const built = (facts.workspace?.needed ?? []).map(({ path }) => posix.join(app, path));
  // A script at the top only calls that of the front end's own folder.
  const folder = [...named.toSorted((a, b) => a.length - b.length), ...(language === 'node' ? [] : [app, '.'])].find(
    (one) => (language !== 'node' || (one !== app && !built.includes(one))) && buildScript(factsIn(top, one)) !== null,
  );
  if (folder === undefined) return NONE;
  const front = factsIn(top, folder);
  if (folder !== '.' && firstTracked(front, ['dist/index.html', 'build/index.html']) !== null) return NONE;
  const from = posix.relative(`/${app}`, `/${folder}`) || '.';
  const copy = copyStep(top, app, from);
  const mentions = (one: Facts, name: string): boolean =>
    sources(one).some(({ text }) => text.split(/["'/]/).includes(posix.basename(name)));
  const isBeside = from.startsWith('../') && folder !== '.';
  const isUnused = isBeside && copy.length === 0 && !mentions(facts, folder) && !mentions(front, app);
  if (isUnused || next.detect(front) !== null) {
    const remedy = `Deploy it as a service of its own: idunn init --repository ${folder}.`;
    return { ...NONE, doubts: [{ what: `nothing shows that the app serves the front end in ${folder}/`, remedy }] };
  }
  const script = buildScript(front) ?? '';
  const own = npmSteps(front, 'output', false, script);
  const isBuiltLater = language === 'node' && scriptOf(facts, 'build')?.includes(posix.basename(folder)) === true;
  const steps = own.steps.filter(({ id }) => id === 'install' || !isBuiltLater);
  const code = sources(facts).filter(({ path }) => /\.(?:py|go)$/.test(path));
  const keeps = (language === 'node' && front.workspace !== undefined) || evidence(code, /node_modules/) !== null;
  const prune = { ...nodeStep('node-prune', REMOVE), cwd: front.workspace?.root.path ?? '.' };
  const because = `${posix.join(folder, 'package.json')} has scripts.${script}`;
  return {
    ...own,
    steps: [...steps.map((step) => stepIn(from, { ...step, id: `node-${step.id}` })), ...copy],
    guesses: [declaredFact('its assets are built first, with Node', because)],
    lastSteps: keeps ? [] : [stepIn(from, prune)],
  };
}

/** A script that writes outside its package puts the output where the server wants it. */
function buildScript(front: Facts): string | null {
  const scripts = Object.keys(manifestOf(front)?.scripts ?? {});
  const outward = scripts.find((name) => /\bbuild\b.*--out-?dir[= ]\.\.\//i.test(scriptOf(front, name) ?? ''));
  return outward ?? ['build:prod', 'build'].find((name) => scripts.includes(name)) ?? null;
}

function copyStep(top: Facts, app: string, from: string): readonly BuildStep[] {
  const files = top.texts.filter(({ path }) => /dockerfile|^Makefile$/i.test(path));
  const [line = '', source = '', output = '', target = ''] = evidence(files, COPIES)?.match ?? [];
  const text = files.find((one) => one.text.includes(line))?.text.split(line)[0] ?? '';
  const directory = [...text.matchAll(/^WORKDIR +(\S+)/gm)].at(-1)?.[1] ?? '/app';
  const inImage = posix.relative(directory, posix.resolve(directory, target));
  const to = inImage.startsWith(`${app}/`) ? inImage.slice(app.length + 1) : inImage;
  const built = posix.join(from, output);
  const isThere = to === built || (from === '.' && source.endsWith(`/${to}`));
  return to === '' || to.startsWith('..') || isThere ? [] : [nodeStep('node-copy', COPY, built, to)];
}
