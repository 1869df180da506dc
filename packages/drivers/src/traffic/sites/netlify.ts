// Finds what Netlify's `_headers` and `_redirects` would protect. Idunn applies neither file.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ArtifactFile, isProtected, type StaticPlan } from '@idunn/config';
import { consentTo, type Question } from '@idunn/kernel';
import { HOST_SETTINGS } from './rules.ts';

const PROTECTIVE_HEADER = /^[ \t]*(content-security-policy|x-frame-options|basic-auth)[ \t]*:/gim;
/** A rule for logged-in visitors only, or a forced error, which hides files that exist. */
const GUARD_RULE = /^[ \t]*[^#\s].*\s(?:role=|4\d\d!)/im;
const PASSWORD = 'basic-auth';

type SitePlan = Pick<StaticPlan, 'target' | 'route'> & { readonly site: Pick<StaticPlan['site'], 'headers'> };

/** One question for each of these files that has a protection which the site would lack (D5). */
export async function questionsOnHostSettings(
  plan: SitePlan,
  root: string,
  files: readonly Pick<ArtifactFile, 'path' | 'link'>[],
): Promise<Question[]> {
  const questions: Question[] = [];
  for (const { path } of files.filter((file) => HOST_SETTINGS.includes(file.path) && file.link === undefined)) {
    const text = await readFile(join(root, path), 'utf8');
    const lost = path === '_headers' ? lostHeaders(plan, text) : lostRules(plan, text);
    const danger = `Idunn does not apply the site’s file ${path}. ${lost.join(' ')}`;
    if (lost.length > 0) questions.push({ consent: consentTo('ignore', path), danger });
  }
  return questions;
}

const isOpen = ({ route }: SitePlan): boolean => route === null || !isProtected(route);

function lostHeaders(plan: SitePlan, text: string): readonly string[] {
  const written = new Set([...text.matchAll(PROTECTIVE_HEADER)].map(([, name = '']) => name.toLowerCase()));
  const sent = (plan.site.headers ?? []).flatMap(({ values }) => Object.keys(values).map((name) => name.toLowerCase()));
  // Without a route, the operator's own web server sets the headers.
  const unsent = plan.route === null ? [] : [...written].filter((name) => name !== PASSWORD && !sent.includes(name));
  return [
    ...(written.has(PASSWORD) && isOpen(plan) ? [`Visitors would need no password. ${howToProtect(plan)}`] : []),
    ...(unsent.length > 0 ? [`Pages would lack ${unsent.join(', ')}. Set those in static_release.headers.`] : []),
  ];
}

const lostRules = (plan: SitePlan, text: string): readonly string[] =>
  GUARD_RULE.test(text) && isOpen(plan) ? [`The paths that it closes would be public. ${howToProtect(plan)}`] : [];

const howToProtect = ({ target, route }: SitePlan): string =>
  route === null
    ? 'Protect the site in your web server, and let that hide this file.'
    : `To protect the site, run idunn password set ${target} --no-restart.`;
