import type { StaticPlan } from '@idunn/config';
import { absent, digestJson, type Evidence, seen } from '@idunn/kernel';
import type { SiteLink } from '../../ports/site-port.ts';
import type { SiteDirectory, SiteFlip } from '../../records/site.ts';
import type { TargetRecord } from '../../records/target.ts';
import { NOW, OLD, TARGET } from '../../testing/samples.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

const { launch: _, ...built } = OLD.plan;
const places = { releaseRoot: '/srv/app/releases', currentLink: '/srv/app/current' };
export const PLAN: StaticPlan = {
  ...built,
  schema: 'idunn.static-plan/v1',
  site: { artifact: 'dist', ...places, carry: null, fallback: null, keepAssetsMs: 0 },
  retainReleases: 3,
};
export const CARRIED = digestJson('site file');

export const siteIn = (directory: string, revision = `commit-of-${directory}`): SiteDirectory => ({
  directory,
  plan: digestJson(PLAN),
  release: digestJson(`release ${directory}`),
  build: digestJson(`build ${directory}`),
  revision,
});

export const flipTo = (directory: string, more: Partial<SiteFlip> = {}): SiteFlip => ({
  ...siteIn(directory),
  previous: null,
  carried: CARRIED,
  transaction: directory,
  flippedAt: NOW,
  ...more,
});

export const flipped = (...flips: readonly SiteFlip[]): TargetRecord => ({ ...TARGET, admitted: null, flips });
export const naming = (id: string | null): Evidence<SiteLink> => (id === null ? absent : seen({ kind: 'release', id }));
export const FOREIGN: Evidence<SiteLink> = seen({ kind: 'foreign', what: 'a directory' });

/** A target that was flipped to `tx-a` and then to `tx-b`, with this link. */
export const withLink = (
  link: Evidence<SiteLink>,
  target = flipped(flipTo('tx-b'), flipTo('tx-a')),
): Partial<DeployEvidence> => ({ target, site: { plans: { [digestJson(PLAN)]: PLAN }, link } });

/** What a healthy driver answers. */
export const WELL = {
  plan: { plan: PLAN, fetchMs: 0 },
  'check-site': { carry: CARRIED },
  'flip-site': { carried: CARRIED },
  'serve-site': { served: 'tx-b' },
};
