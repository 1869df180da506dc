// Lists a service's builds with their state: admitted, retired or revoked.
import type { BuildLife, LifeList, RefusalAnswer } from '@idunn/client';
import { nameOfActor } from '@idunn/client/timeline';
import { ActionButton } from '../../actions/action-button.tsx';
import { useAnswer } from '../../api.ts';
import { useNow } from '../../clock.ts';
import { Ago, Digest, Refusal } from '../../components/index.ts';
import { Table, Tag, words } from './bits.tsx';

/** The list is polled, because a change to a build that is not running changes no status. */
const READ_EVERY_MS = 2_000;
const TONES = { admitted: 'good', retired: 'warn', revoked: 'bad' };
const VERBS = { admitted: ['retire', 'revoke'], retired: ['admit', 'revoke'], revoked: ['admit'] } as const;

export interface BuildsOfTarget {
  readonly builds: readonly BuildLife[];
  readonly refusal: RefusalAnswer | null;
}

export function useLives(target: string): BuildsOfTarget {
  const read = useAnswer<LifeList>('/v1/releases', Math.floor(useNow() / READ_EVERY_MS));
  const builds = (read?.ok ? read.value.builds : []).filter(
    ({ sealedFor, uses }) => sealedFor === target || uses.some((use) => use.target === target),
  );
  return { builds, refusal: read?.ok === false ? read.refusal : null };
}

export function Lives({ lives: { builds, refusal } }: { readonly lives: BuildsOfTarget }) {
  if (refusal !== null) return <Refusal refusal={refusal} />;
  return (
    <Table
      title="Builds"
      rows={builds}
      columns={{
        Build: ({ build }) => <Digest value={build} />,
        Commit: ({ source }) => <Digest value={source.commit} />,
        State: ({ state, replacing, failure }) =>
          words(<Tag tone={TONES[state]}>{state}</Tag>, replacing && 'and being replaced', failure?.reason),
        Since: ({ since, actor, reason }) =>
          words(<Ago at={since} />, `by ${nameOfActor(actor)}${reason ? `: ${reason}` : ''}`),
        Use: ({ uses, unseen }) =>
          [
            ...uses.map(({ target, role }) => `${target}: ${role}`),
            ...unseen.map(({ target, waitsOn }) => `not yet seen gone on ${target}: ${waitsOn}`),
          ].join('; ') || 'none',
        Change: ({ build, state }) =>
          words(...VERBS[state].map((kind) => <ActionButton key={kind} action={{ kind, build }} small />)),
      }}
    />
  );
}
