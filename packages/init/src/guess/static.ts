import { type Facts, firstTracked, isTracked } from '../facts.ts';
import { type Doubt, declaredFact, type ProposedLaunch, type ProposedSite, type Wishes } from '../model.ts';
import { npmSteps } from '../stacks/node/steps.ts';
import { buildStep, NO_STEPS, type StackBuild } from '../stacks/stack.ts';
import { listens } from './health.ts';
import { manifestOf } from './manifest.ts';
import { astroAdapter, type SiteBuilder, siteBuilder } from './site-builders.ts';

const SITE_DIRECTORIES = ['public', 'site', 'dist', 'build', '_site', 'www', 'docs'];

/** A static site, committed or built. `service` is the proposal that the repository would otherwise get. */
export function guessSite(
  facts: Facts,
  service: ProposedLaunch | null,
  wishes: Wishes,
): Omit<ProposedSite, 'target'> | null {
  const builder = siteBuilder(facts, wishes.stripped ?? []);
  if (service !== null && !onlyBuildsSite(facts, service, builder)) return null;
  const index = firstTracked(facts, ['index.html', ...SITE_DIRECTORIES.map((place) => `${place}/index.html`)]);
  if (builder === null && (index === null || astroAdapter(facts) !== null)) return null;
  const path = builder?.output ?? (index?.includes('/') ? (index.split('/')[0] ?? '.') : '.');
  const built: StackBuild = builder === null ? NO_STEPS : buildOf(facts, builder);
  const fallback = builder?.isSinglePage === true ? 'index.html' : null;
  return {
    kind: 'static',
    steps: built.steps,
    buildVariables: built.buildVariables ?? {},
    registries: built.registries ?? [],
    artifacts: [{ id: 'site', path, kind: 'directory' }],
    fallback,
    guesses: [
      declaredFact(
        `it is a static release of ${path === '.' ? 'the repository itself' : `${path}/`}, with no process`,
        builder?.because ?? `${index} is committed`,
      ),
      ...built.guesses,
      ...(fallback === null
        ? []
        : [declaredFact(`${fallback} answers paths without a file`, 'it is a single-page app')]),
    ],
    doubts: [
      ...built.doubts,
      ...(path === '.' ? [ALL_PUBLIC] : []),
      ...(isTracked(facts, '.gitmodules') ? [SUBMODULES] : []),
    ],
  };
}

const ALL_PUBLIC: Doubt = {
  what: 'the whole repository would be served, whatever is committed in it',
  remedy: 'Move the pages into public/ and run idunn init again, unless everything is public.',
};

const SUBMODULES: Doubt = {
  what: 'the repository has submodules, such as a theme, and the binding allows none',
  remedy: 'Add a [[source.submodule]] with path, origin and ref for each: docs/guides/sources.md.',
};

/**
 * Whether what looks like a Node service is only a static site. A site's package.json may also name a main file, or
 * start a development server.
 */
function onlyBuildsSite(
  facts: Facts,
  { kind, service, guesses }: ProposedLaunch,
  builder: SiteBuilder | null,
): boolean {
  const isDeclared = builder === null || guesses[0]?.kind === 'declared';
  if (kind !== 'node' || listens(facts) !== null) return false;
  const hasStart = manifestOf(facts)?.scripts?.['start'] !== undefined;
  if (!hasStart || !isDeclared) return true;
  // The start script decides. Without a builder it must run a file server. With one, it must not run `node`.
  return builder === null
    ? /^node_modules\/.*\b(?:http-server|serve|sirv|live-server)\b/.test(service.path ?? '')
    : !/^(?:[A-Z_]+=\S+ )*node /.test(String(manifestOf(facts)?.scripts?.['start']));
}

/** Only the output is sealed, so nothing is pruned. A site's tests are skipped, because most need a browser. */
function buildOf(facts: Facts, { name, argv, guesses, doubts }: SiteBuilder): StackBuild {
  const packages = npmSteps(facts, 'output');
  const isBuilt = packages.steps.some(({ id }) => id === 'build');
  const addedSteps = isBuilt ? [] : [buildStep('build', argv)];
  const stepFacts = addedSteps.map(() =>
    declaredFact(`step "build" runs ${argv.join(' ')}`, `${name} builds the site`),
  );
  return {
    ...packages,
    steps: [...packages.steps, ...addedSteps],
    guesses: [...packages.guesses, ...stepFacts, ...guesses],
    doubts: [...packages.doubts, ...doubts],
  };
}
