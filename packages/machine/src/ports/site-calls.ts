import { digestSchema as digest, type SitePort, type SiteRelease } from '@idunn/authority';
import { type StaticPlan, sitePaths } from '@idunn/config';
import { z } from 'zod';
import { done, evidence, list, name, object, outcome, staticPlan as plan, questions, text } from './common-shapes.ts';
import { type CallRows, type CallSubject, ofTarget } from './row.ts';

const release = object({ id: name, plan, release: digest });
const link = z.union([
  object({ kind: z.literal('release'), id: text }),
  object({ kind: z.literal('foreign'), what: text }),
]);

/** The subject of a call that only reads or removes. Such a call needs the site's paths, but no other grant. */
const ofPlaces = (of: StaticPlan): CallSubject => ({ target: of.target, paths: sitePaths(of.site) });
const ofPlan = (of: StaticPlan): CallSubject => ({ target: of.target, plan: of });
const ofRelease = (site: SiteRelease): CallSubject => ofPlan(site.plan);

/** `link` waits for any `flip` that is still running, even one that a lost session requested (I6). */
export const site: CallRows<SitePort> = {
  link: { args: z.tuple([plan]), answer: evidence(link), about: ofPlaces, turn: 'waits' },
  install: { args: z.tuple([release]), answer: done('installed'), about: ofRelease, long: 'shared' },
  check: {
    args: z.tuple([release]),
    answer: outcome(object({ carry: digest.nullable(), warnings: list(text).exactOptional(), questions })),
    about: ofRelease,
    long: 'own',
  },
  flip: {
    args: z.tuple([release]),
    answer: outcome(object({ carried: digest.nullable() })),
    about: ofRelease,
    turn: 'holds',
  },
  serve: { args: z.tuple([plan]), answer: outcome(object({ served: text.nullable() })), about: ofPlan, turn: 'holds' },
  served: { args: z.tuple([plan]), answer: evidence(text), about: ofPlaces },
  isRouted: { args: z.tuple([name]), answer: z.boolean(), about: ofTarget },
  withdraw: {
    args: z.tuple([name, plan.nullable()]),
    answer: done('withdrawn'),
    about: (target, of) => ({ ...(of && ofPlaces(of)), target }),
    turn: 'holds',
  },
  prune: { args: z.tuple([plan, list(name)]), answer: done('pruned'), about: ofPlaces, turn: 'holds' },
};
