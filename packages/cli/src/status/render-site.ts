import type { OutcomeEvent, TargetStatus } from '@idunn/client';
import { ago, duration, short } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';

type Site = NonNullable<TargetStatus['static']>;

/** The headline for the outcome of a static site's transaction. Returns `null` if the usual headline fits. */
export function siteHeadline(event: OutcomeEvent, style: Style, request?: string): string | null {
  const { outcome, target: name, static: flip } = event;
  if (flip === undefined) return null;
  const [signs, target, took] = [signsOf(style), style.bold(name), duration(event.durationMs)];
  const build = event.revision === null ? target : `${target} at ${short(event.revision)}`;
  const [good, bad] = [style.good(`${signs.yes} ${outcome}:`), style.bad(`${signs.no} ${outcome}:`)];
  const carried = flip.carried === null ? '' : `, site file ${short(flip.carried)}`;
  const measures = `${duration(event.ownMs)} of it Idunn's own${carried}`;
  switch (outcome) {
    case 'admitted':
      return `${good} ${build} is served from ${flip.directory} after ${took} (${measures}).`;
    case 'unchanged':
      return request === 'down' ? null : `${good} ${build} is served already from ${flip.directory}; nothing was done.`;
    case 'done':
      if (request !== 'down') return null;
      return `${good} ${target} is down after ${took}, and its releases are kept; idunn up ${name} serves it again.`;
    case 'aborted':
    case 'cancelled':
      return `${bad} ${target} is as it was before, its link was not touched (${took}).`;
    case 'operator-required':
      return `${bad} the flip of ${build} was given up after ${took}; idunn status shows what is served.`;
    default:
      return null;
  }
}

export const siteHead = (site: Site | null, nowMs: number): string[] =>
  site === null ? [] : [`revision ${short(site.revision)}`, `flipped ${ago(site.flippedAt, nowMs)}`];

/** Shows which directory should be served, and which directories the symlink and the route were seen to use (I4). */
export function siteLines(site: Site | null, style: Style): string[] {
  if (site === null) return [];
  const { directory, carried, link, linked, endpoint, served } = site;
  const observationText = (seen: Site['linked'], words: Readonly<Record<string, string>>): string => {
    const text =
      seen.directory === null ? (words[seen.state] ?? 'cannot be read') : `${words['release']} ${seen.directory}`;
    return seen.directory === directory ? text : style.bad(text);
  };
  const linkText = observationText(linked, { release: 'names', absent: 'is missing', foreign: 'was replaced' });
  const routeWording = { release: 'answers from', absent: 'answers from no release' };
  return [
    `static  ${directory}, release ${short(site.release)}${carried === null ? '' : `, site file ${short(carried)}`}`,
    `link    ${printable(link)} ${linkText}`,
    ...(served === null ? [] : [`route   ${endpoint} ${observationText(served, routeWording)}`]),
  ];
}
