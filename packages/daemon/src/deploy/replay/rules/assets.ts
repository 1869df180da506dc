// The rule on scripts and styles that the new version's pages name, and that it does not serve.
import type { PageAssets } from '@idunn/authority';
import { maskPath, outputMask, requestText } from '../mask.ts';
import { isAsset } from '../sample.ts';
import { type InspectionRule, listOf, type PageComparison, type RuleFinding } from './rule.ts';

/** A program may still be writing its assets when it first answers. */
const PATIENCE_MS = 3_000;
/** Most pages name the same assets, so a few of them show how the live version does. */
const PAGES_FOR_AN_ASSET = 3;

type MissingAsset = PageAssets['missing'][number];

const missingOf = ({ candidate }: PageComparison): readonly MissingAsset[] => candidate.assets?.missing ?? [];

export const assets: InspectionRule = {
  name: 'assets',
  setting: 'compare',
  followsPages: true,
  suspicion({ pages, remembered }) {
    const named = pages.flatMap((page) => missingOf(page).map(({ path }) => ({ page, path })));
    const unusual = named.filter(({ path }) => remembered?.missingAssets.has(path) !== true);
    const suspects = [...Map.groupBy(unusual, ({ path }) => path).values()].flatMap((naming) =>
      naming.slice(0, PAGES_FOR_AN_ASSET).map(({ page }) => page),
    );
    return suspects.length === 0 ? null : { pages: suspects };
  },
  judge({ target, pages }) {
    const { stop = [], warning = [] } = Object.groupBy(pages, severityOf);
    const worse = [...stop, ...warning];
    const [first] = worse;
    if (first === undefined) {
      const hasAssets = pages.some(
        ({ candidate: { assets: own } }) => own && own.present.script + own.present.style > 0,
      );
      const areComplete = hasAssets && pages.every((page) => missingOf(page).length === 0);
      return { findings: [], covered: areComplete ? 'scripts and styles load' : undefined };
    }
    const missing = new Set(worse.flatMap((page) => newlyMissing(page).map((asset) => describeAsset(page, asset))));
    const finding: RuleFinding = {
      severity: stop.length > 0 ? 'stop' : 'warning',
      text:
        `On a copy, the new version’s pages, such as ${requestText(first.visit)}, name scripts or styles ` +
        `that it does not serve: ${listOf([...missing])}.`,
      remedy:
        'Check that the build produces these files, and that no volume hides them. If a page works without one, ' +
        `add its path to skip_paths under [rehearsal] in the binding of ${target}.`,
      pages: worse,
      patienceMs: PATIENCE_MS,
    };
    return { findings: [finding] };
  },
};

/**
 * A page is broken if it is left with fewer scripts or styles than in the live version. One that only names a further
 * file, such as an optional `custom.css`, may well work. If the live version lacks files too, something other than the
 * app may serve them.
 */
function severityOf(page: PageComparison): 'stop' | 'warning' | 'none' {
  const [now, before] = [page.candidate.assets, page.live?.assets];
  if (now === undefined || before === undefined || now.missing.length <= before.missing.length) return 'none';
  if (newlyMissing(page).some(({ kind }) => now.present[kind] < before.present[kind])) return 'stop';
  return before.missing.length === 0 ? 'warning' : 'none';
}

const newlyMissing = (page: PageComparison): readonly MissingAsset[] =>
  missingOf(page).filter(({ path }) => !page.live?.assets?.missing.some((old) => old.path === path));

/** A file's name is the evidence, so it is shown even if it has a hash. Its directory may hold a token. */
function describeAsset({ visit }: PageComparison, { path, status }: MissingAsset): string {
  const name = path.slice(path.lastIndexOf('/'));
  const shown = isAsset(name) ? maskPath(path.slice(0, -name.length)) + outputMask([visit.path])(name) : maskPath(path);
  return `${shown} answered ${status === 200 ? 'with a web page' : status}`;
}
