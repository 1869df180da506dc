import { type Answer, answered, declined } from '@idunn/schemas/answer';
import type { Facts } from '../facts.ts';
import type { AnyProposal, Wishes } from '../model.ts';
import { proposeAny } from '../propose.ts';
import { declaredServers } from '../servers/variables.ts';
import { closed } from './protections.ts';
import { proposeWithParts } from './translate.ts';

const USE_INIT = 'To take over all of it, run idunn init in a clone of the repository.';

/**
 * The proposal for the dashboard, which writes only one binding. If `idunn init` would propose more than one service,
 * this proposes the app alone and names what is left out.
 */
export function proposeAlone(facts: Facts, wishes: Wishes): Answer<AnyProposal> {
  const withParts = proposeWithParts(facts, wishes);
  if (!withParts.ok) return proposeAny(facts, wishes);
  if (withParts.value.kind === 'static') return withParts;
  const { target, parts = [], wiring: { ready, isClosed, secrets = {} } = {} } = withParts.value;
  if (parts.length === 0 && !ready && Object.keys(secrets).length === 0) return withParts;

  const plain = proposeAny(facts, wishes);
  const app = plain.ok && plain.value.kind !== 'static' ? plain.value : null;
  const alone = app && isClosed ? answered(closed(app)) : plain;
  // The page adds these servers by itself.
  const addedByPage = app
    ? [app.postgres && 'postgres', declaredServers(facts, app).find(({ kind }) => kind === 'redis')?.kind]
    : [];
  const omitted = [
    ...(ready ? [`${target} as a ready image`] : []),
    ...parts.flatMap((part) => (part.kind === 'server' && addedByPage.includes(part.wanted.kind) ? [] : part.target)),
    ...Object.keys(secrets).map((name) => `the value of ${name}`),
  ];

  if (omitted.length === 0) return alone;
  const what = `its deployment file also sets up ${omitted.join(', ')}, which the page does not take over`;
  if (!alone.ok) return declined(alone.refusal.code, `${alone.refusal.reason}; ${what}`, USE_INIT);
  return answered({ ...alone.value, doubts: [{ what, remedy: USE_INIT }, ...alone.value.doubts] });
}
