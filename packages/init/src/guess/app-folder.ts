import { basename, posix } from 'node:path';
import { type Answer, answered, declined } from '@idunn/schemas/answer';
import { declaredOf, deploymentOf, usedDockerfile } from '../declared/index.ts';
import { CHORES, type Facts, isTracked, textOf } from '../facts.ts';
import { type AnyProposal, declaredFact, type Proposal, suspicion } from '../model.ts';
import { isWithin, joined } from '../paths.ts';
import { STACKS } from '../stacks/index.ts';
import { delegationOf } from './declared-start.ts';
import { scriptOf } from './manifest.ts';
import { findStart } from './start.ts';
import { factsIn, stepIn } from './subfolder.ts';

const MAX_FOLDERS = 60;
const BACK_END = /(?:^|\/)(?:back-?end|server|api)$/;
const OTHER_LANGUAGES = [
  ['PHP', /^(?:composer\.json|(?:public\/)?index\.php)$|^FROM .*\b(?:franken)?php\b/],
  ['Elixir', /^mix\.exs$/],
  ['.NET', /^[^/]+\.(?:[cf]sproj|slnx?)$|^FROM .*\/dotnet\//],
  ['Scala', /^build\.sbt$/],
  ['Clojure', /^(?:deps\.edn|project\.clj)$/],
] as const;

/**
 * Looks for a single server app in a subfolder, and proposes that. Returns `here`, the proposal for the top folder, if
 * no subfolder is a better fit.
 */
export function inAppFolder(
  facts: Facts,
  here: Answer<AnyProposal>,
  propose: (app: Facts) => Answer<Proposal>,
): Answer<AnyProposal> {
  const topStart = findStart(facts, []);
  const started = topStart.ok && topStart.value.isSuspected !== true ? topStart.value.started : null;
  const image = usedDockerfile(facts);
  const signs = [...facts.tracked, ...(image?.text.match(/^FROM .*/gm) ?? [])];
  const otherLanguage = OTHER_LANGUAGES.find(([, sign]) => signs.some((one) => sign.test(one)))?.[0];
  if (otherLanguage !== undefined && (started?.language ?? null) === null) {
    const reason = `it is written in ${otherLanguage}, which Idunn builds only from a Dockerfile`;
    return declined('init-unrecognised', reason, 'Commit one, and run idunn init again: docs/guides/containers.md.');
  }

  const delegate = delegationOf(facts)?.folder;
  const command = textOf(facts, 'Procfile') ?? scriptOf(facts, 'start') ?? '';
  const isNamed = (folder: string): boolean =>
    delegate ? folder === delegate : command.split(/[\s=]/).some((word) => basename(word) === basename(folder));
  const { platform } = deploymentOf(facts);
  const isBuilt = (folder: string): boolean =>
    platform?.build !== undefined && image?.context === '.' && isWithin(image.path, folder);
  // A folder is a sidecar if it has its own Dockerfile, and the app's Dockerfile does not mention it.
  const isSidecar = (folder: string): boolean =>
    image?.path === 'Dockerfile' && isTracked(facts, `${folder}/Dockerfile`) && !image.text.includes(basename(folder));
  const isDjango = (folder: string): boolean =>
    isTracked(facts, `${folder}/manage.py`) && !isTracked(facts, 'manage.py');

  const isBetter = (folder: string): boolean => {
    if (folder === delegate) return true;
    if (isSidecar(folder) && !isNamed(folder)) return false;
    if (started === null) return !here.ok || BACK_END.test(folder) || isDjango(folder) || isNamed(folder);
    // `wholeShellLine` appends `exit` to a start line whose program init could not identify.
    const isFollowed = started.service.interpreterArgs?.[1]?.endsWith('\nexit') !== true;
    return (started.language === 'python' && isDjango(folder)) || (!isFollowed && isNamed(folder));
  };

  const servers = appFolders(facts).filter((folder) => isBetter(folder) && isServer(factsIn(facts, folder), folder));
  const named = [isNamed, isBuilt].map((is) => servers.filter(is)).find((some) => some.length > 0);
  const [folder, ...others] = named ?? servers;
  if (folder === undefined) return here;
  if (others.length > 0) {
    const reason = `there are several programs in ${servers.slice(0, 10).join(', ')}`;
    return declined('init-unrecognised', reason, `Run init once for each: idunn init --repository ${folder}.`);
  }

  const proposed = propose(factsIn(facts, folder, true));
  if (!proposed.ok) return proposed;
  const { steps, artifacts, guesses } = proposed.value;
  const what = `the app is in ${folder}/`;
  const where = isNamed(folder) ? 'the start at the top names it' : `${platform?.file} builds ${image?.path}`;
  return answered({
    ...proposed.value,
    steps: steps.map((step) => stepIn(folder, step)),
    artifacts: artifacts.map((one) => ({ ...one, path: joined(folder, one.path) })),
    guesses: [named ? declaredFact(what, where) : suspicion(what, 'no server was found in another folder'), ...guesses],
  });
}

function appFolders(facts: Facts): readonly string[] {
  // A manage.py inside a package that does not mention Django is just a module, so its folder is not an app.
  const isModule = (path: string): boolean =>
    isTracked(facts, path.replace(/manage\.py$/, '__init__.py')) && /^(?![^]*django)/i.test(textOf(facts, path) ?? '');
  const tracked = facts.tracked.filter((path) => !path.endsWith('/manage.py') || !isModule(path));
  const manifests = new Set(['Procfile', 'manage.py', ...STACKS.flatMap((one) => one.manifests)]);
  const files = tracked.filter((path) => path.includes('/') && manifests.has(basename(path)) && !CHORES.test(path));
  const folders = [...new Set(files.map((path) => posix.dirname(path)))].slice(0, MAX_FOLDERS);
  // The folder above a Django project may list that project's packages, so it is not a second app.
  const projects = folders.filter((one) => tracked.includes(`${one}/manage.py`));
  return folders.filter((one) => !projects.some((project) => posix.dirname(project) === one));
}

/**
 * Whether a folder holds a server. A likely file name or a package's `main` may belong to a library, so those count
 * only in a folder such as `server/`.
 */
function isServer(app: Facts, folder: string): boolean {
  const start = findStart(app, []);
  if (!start.ok) return false;
  const { isSuspected, isPackageEntry } = start.value;
  const isWeak = (isSuspected === true && declaredOf(app).start === null) || isPackageEntry === true;
  return !isWeak || (BACK_END.test(folder) && !folder.startsWith('packages/'));
}
