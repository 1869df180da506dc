import { posix } from 'node:path';
import { CHORES, evidence, type Facts, firstTracked, sources } from '../facts.ts';
import { next } from '../frameworks/next.ts';
import { type BuildStep, declaredFact, type Language, suspicion } from '../model.ts';
import { npmSteps } from '../stacks/node/steps.ts';
import { buildStep, NO_STEPS, type StackBuild } from '../stacks/stack.ts';
import { manifestOf, scriptOf } from './manifest.ts';
import { factsIn, stepIn } from './subfolder.ts';

type Assets = StackBuild & { readonly lastSteps: readonly BuildStep[] };

export const FRONT_END =
  /^(?:[\w-]+\/){0,2}(?:front-?end|web(?:-?app|-?ui)?|ui|client|assets|static_src)\/package\.json$/;
const NONE: Assets = { ...NO_STEPS, lastSteps: [] };
const HEROKU = 'heroku-postbuild';
const REMOVE_PACKAGES = "fs.rmSync('node_modules', { recursive: true, force: true })";

/**
 * The steps that build a server's CSS and JavaScript, if no Dockerfile does. They run before the server's own build. If
 * the app's image is built without the package.json beside the server, that file is taken to be only tooling.
 */
export function assetsOf(facts: Facts, language: Language | null, hasImage: boolean): Assets {
  const { folder: app = '.', facts: top = facts } = facts.outer ?? {};
  const byPlugin = /<artifactId>frontend-maven-plugin|node-gradle\.node/;
  if (language === null || language === 'ruby' || evidence(facts.texts, byPlugin) !== null) return NONE;
  const frontEnds = top.tracked.filter((path) => FRONT_END.test(path) && !CHORES.test(path)).map(posix.dirname);
  const built = (facts.workspace?.needed ?? []).map(({ path }) => posix.join(app, path));
  // A front end's own folder is preferred, because a build script at the top only calls the one there.
  const beside = language === 'node' || hasImage ? [] : [app, '.'];
  const forHeroku = beside.filter((one) => scriptOf(factsIn(top, one), HEROKU) !== null);
  const folder = [...forHeroku, ...frontEnds.toSorted((a, b) => a.length - b.length), ...beside].find(
    (one) => (language !== 'node' || (one !== app && !built.includes(one))) && buildScript(factsIn(top, one)) !== null,
  );
  if (folder === undefined) return NONE;

  const front = factsIn(top, folder);
  // A front end whose output is committed needs no build.
  if (folder !== '.' && firstTracked(front, ['dist/index.html', 'build/index.html']) !== null) return NONE;
  const from = posix.relative(`/${app}`, `/${folder}`) || '.';
  const mentions = (one: Facts, name: string): boolean =>
    sources(one).some(({ text }) => text.split(/["'/]/).includes(posix.basename(name)));
  const isBeside = from.startsWith('../') && folder !== '.';
  const isUnused = isBeside && !mentions(facts, folder) && !mentions(front, app);
  if (isUnused || next.detect(front) !== null) {
    const remedy = `Deploy it as a service of its own: idunn init --repository ${folder}.`;
    return { ...NONE, doubts: [{ what: `nothing shows that the app serves the front end in ${folder}/`, remedy }] };
  }

  const script = buildScript(front) ?? '';
  const frontBuild = npmSteps(front, 'output', false, script);
  const isBuiltLater = language === 'node' && scriptOf(facts, 'build')?.includes(posix.basename(folder)) === true;
  const steps = frontBuild.steps.filter(({ id }) => id === 'install' || !isBuiltLater);
  const because = `${posix.join(folder, 'package.json')} has scripts.${script}`;
  return {
    ...frontBuild,
    steps: steps.map((step) => stepIn(from, { ...step, id: `node-${step.id}` })),
    guesses: [(script === HEROKU ? declaredFact : suspicion)('its assets are built first, with Node', because)],
    lastSteps: pruneStep(facts, language, front).map((step) => stepIn(from, step)),
  };
}

/**
 * Chooses the build script. A script that writes outside its package is preferred, because it puts the output where the
 * server looks for it.
 */
function buildScript(front: Facts): string | null {
  const scripts = Object.keys(manifestOf(front)?.scripts ?? {});
  const outward = scripts.find((name) => /\bbuild\b.*--out-?dir[= ]\.\.\//i.test(scriptOf(front, name) ?? ''));
  return outward ?? [HEROKU, 'build:prod', 'build'].find((name) => scripts.includes(name)) ?? null;
}

/** Removes the packages of a front end after the build, unless the server uses them. */
export function pruneStep(facts: Facts, language: Language, front: Facts): readonly BuildStep[] {
  const code = sources(facts).filter(({ path }) => /\.(?:py|go)$/.test(path));
  if ((language === 'node' && front.workspace !== undefined) || evidence(code, /node_modules/) !== null) return [];
  const cwd = front.workspace?.root.path ?? '.';
  return [buildStep('node-prune', ['node', '-e', REMOVE_PACKAGES], { cwd })];
}
