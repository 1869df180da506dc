import type { BarredBuilds, ReleaseRecord } from '../../records/release.ts';
import { type Build, NOW } from '../../testing/samples.ts';
import { firstRecord, withState } from '../revocation/change.ts';

export const SECURITY = { actor: 'security', tenant: 'local', reason: 'a CVE' } as const;

export const releaseRecordOf = ({ subject, plan }: Build, state: ReleaseRecord['state']): ReleaseRecord =>
  withState(firstRecord(subject.build, plan, SECURITY, NOW), state, SECURITY, NOW);

export const barring = (build: Build, state: 'retired' | 'revoked'): { readonly barred: BarredBuilds } => ({
  barred: { [build.subject.build]: releaseRecordOf(build, state) },
});
