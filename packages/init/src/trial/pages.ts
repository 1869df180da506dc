import { ANY_ANSWER } from '@idunn/kernel';
import type { ObservedPage } from '@idunn/schemas';
import type { TrialAttempt, TrialFinding, TrialStart } from './model.ts';
import { lastLines } from './runs.ts';

export const USUAL_HEALTH_PATHS = [
  ['/up', '/health', '/healthz', '/healthcheck', '/readyz', '/ping'],
  ['/api/health', '/api/healthz', '/api/ping', '/api/v1/health', '/actuator/health'],
].flat();
const BROKEN_ASSETS_SHOWN = 3;

const describe = ({ path, status }: ObservedPage): string => `${path} answers ${status ?? 'nothing'}`;

/** Judges the answers that a trial got from the health path, the home page, and the assets that the home page links. */
export function pageFindings(start: TrialStart): readonly TrialFinding[] {
  const { pages, runs } = start.seen;
  if (pages.every(({ status }) => status === null)) return [];
  const home = pages.findLast(({ kind }) => kind === 'root');
  const assets = pages.filter(({ kind }) => kind === 'asset');
  const broken = assets.filter(({ status }) => status === null || status >= 400);

  const findings = [...healthFindings(start)];
  if (home !== undefined && (home.status === null || home.status === 400 || home.status >= 500)) {
    const output = lastLines(runs.find(({ kind }) => kind === 'service')?.output || (home.body ?? ''));
    const remedy = 'Visitors would get this answer. The app’s output may name the cause.';
    findings.push({ id: 'home', kind: 'fault', what: describe(home), remedy, output });
  } else if (broken.length > 0) {
    findings.push({
      id: 'assets',
      kind: 'fault',
      what: `${home?.path} links files that it lacks: ${broken.slice(0, BROKEN_ASSETS_SHOWN).map(describe).join(', ')}`,
      remedy: 'Add the [[step]] that builds them to the recipe, or make the app serve its static files itself.',
    });
  } else if (home !== undefined && home.status !== null && home.status < 300) {
    const linked = assets.length === 0 ? '' : `, and so do the scripts and styles that it links (${assets.length})`;
    findings.push({ id: 'home-answers', kind: 'seen', what: `${describe(home)}${linked}` });
  } else if (home?.status === 404) {
    const remedy =
      'That is usual for an API, or an app below another path. A front end may lack its [[step]], or a variable.';
    findings.push({ id: 'no-home', kind: 'question', what: describe(home), remedy });
  }
  return findings;
}

function healthFindings({ seen: { pages }, recipe: { health } }: TrialStart): readonly TrialFinding[] {
  const probe = pages.find(({ kind }) => kind === 'health');
  if (probe === undefined || health?.kind !== 'http') return [];
  const unknown = pages.find(({ kind }) => kind === 'unknown');
  // A single-page app answers every path, so a health path counts only if its answer differs from an unknown path's.
  const isHealthPath = ({ kind, status, contentType }: ObservedPage): boolean =>
    kind === 'asked' && status === 200 && (unknown?.status !== 200 || unknown.contentType !== contentType);
  const better = pages.filter(isHealthPath).map(({ path }) => tryHealthPath(path, null));

  if (!(health.status ?? [200]).includes(probe.status ?? 0)) {
    // After a 5xx or no answer, no other path is tried, because that would only hide the app's error.
    const isWrongPath = probe.status !== null && probe.status < 500;
    return [
      {
        id: 'health',
        kind: 'fault',
        what: `the health path ${describe(probe)}`,
        remedy: isWrongPath
          ? 'Set health.path in the recipe to a path that answers 200 while the app is healthy.'
          : 'The app itself fails. A server that it connects to, or its output, may be the cause.',
        attempts: isWrongPath ? [...better.slice(0, 1), tryHealthPath('/', ANY_ANSWER)] : [],
      },
    ];
  }

  if (health.path !== '/' && unknown?.status === 200 && [probe, unknown].every(isHtml)) {
    const what = `the health path ${health.path} answers with a page, as every unknown path does`;
    const remedy = 'If the app has a check of its own, set health.path in the recipe to it.';
    return [{ id: 'any page', kind: 'question', what, remedy, attempts: better.slice(0, 1) }];
  }

  const seen: TrialFinding = { id: 'healthy', kind: 'seen', what: `the health path ${describe(probe)}` };
  if (health.path !== '/' || health.status === undefined) return [seen];
  return [seen, { id: 'lenient', kind: 'hint', what: 'it has a health path', attempts: better.slice(0, 1) }];
}

const isHtml = ({ contentType }: ObservedPage): boolean => contentType?.includes('html') === true;

const tryHealthPath = (path: string, status: readonly number[] | null): TrialAttempt => ({
  change: `health.path = ${path}`,
  edits: [
    { kind: 'key', section: 'health', key: 'path', value: path },
    { kind: 'key', section: 'health', key: 'status', value: status },
  ],
});
