import { type Answer, answered, declined } from '@idunn/schemas/answer';
import type { Facts } from '../facts.ts';
import type { AnyProposal, Wishes } from '../model.ts';
import { proposeAny } from '../propose.ts';
import { declaredServers } from '../servers/variables.ts';
import { proposeWithParts } from './translate.ts';

const USE_INIT = 'To take over all of it, run idunn init in a clone of the repository.';

/**
 * The proposal for the dashboard, which writes only one binding. If `idunn init` would propose more than one service,
 * this proposes the app alone and names what is left out.
 */
export function proposeAlone(facts: Facts, wishes: Wishes): Answer<AnyProposal> {
  const whole = proposeWithParts(facts, wishes);
  if (!whole.ok) return proposeAny(facts, wishes);
  if (whole.value.kind === 'static') return whole;
  const { target, parts = [], wiring: { ready, secrets = {} } = {} } = whole.value;
  if (parts.length === 0 && !ready && Object.keys(secrets).length === 0) return whole;
  const alone = proposeAny(facts, wishes);
  const app = alone.ok && alone.value.kind !== 'static' ? alone.value : null;
  // The page adds these servers by itself.
  const added = app
    ? [app.postgres && 'postgres', declaredServers(facts, app).find(({ kind }) => kind === 'redis')?.kind]
    : [];
  const rest = [
    ...(ready ? [`${target} as a ready image`] : []),
    ...parts.flatMap((one) => (one.kind === 'server' && added.includes(one.wanted.kind) ? [] : one.target)),
    ...Object.keys(secrets).map((name) => `the value of ${name}`),
  ];
  if (rest.length === 0) return alone;
  const what = `its deployment file also sets up ${rest.join(', ')}, which the page does not take over`;
  if (!alone.ok) return declined(alone.refusal.code, `${alone.refusal.reason}; ${what}`, USE_INIT);
  return answered({ ...alone.value, doubts: [{ what, remedy: USE_INIT }, ...alone.value.doubts] });
}
