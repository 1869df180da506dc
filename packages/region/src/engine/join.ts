import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type Applicant, formatRefusal, joined } from '../decisions/membership.ts';
import { KEYS } from '../model/keys.ts';
import { memberSchema, REGION_FORMAT, type RegionRecord, regionSchema } from '../model/member.ts';
import { announceChange, type ChangePorts, changeRecord, unreachable } from './change.ts';
import { readRecord } from './write.ts';

export interface JoinedRegion {
  readonly name: string;
}

/** Creates the region, with this machine as its first member. Running it again finishes an interrupted attempt. */
export async function foundRegion(ports: ChangePorts, name: string, self: Applicant): Promise<Outcome<JoinedRegion>> {
  const members = await ports.bucket.list(KEYS.members);
  if (members.kind === 'unknown') return unreachable(members.because);
  const hasOthers = members.kind === 'seen' && members.value.some(({ key }) => key !== KEYS.member(self.name));
  const region = await changeRecord<RegionRecord>(ports, KEYS.region, regionSchema, (found) => {
    if (found === null) return ok({ schema: 'idunn.region/v1', write: '', name, format: REGION_FORMAT });
    if (found.name === name && !hasOthers) return ok(found);
    return refused(refusal('region-exists', `The bucket holds the region ${found.name} already.`));
  });
  return region.ok ? joinRegion(ports, self) : region;
}

/** Makes this machine a member. Safe to repeat. */
export async function joinRegion(ports: ChangePorts, self: Applicant): Promise<Outcome<JoinedRegion>> {
  const region = await readRecord(ports.bucket, KEYS.region, regionSchema);
  if (region.kind === 'unknown') return unreachable(region.because);
  if (region.kind === 'absent') return refused(refusal('region-absent', 'The bucket holds no region.'));
  const unreadable = formatRefusal(region.value.record);
  if (unreadable !== null) return refused(unreadable);
  const member = await changeRecord(ports, KEYS.member(self.name), memberSchema, (found) =>
    joined(found, self, ports.clock.bootId),
  );
  if (!member.ok) return member;
  await announceChange(ports);
  return ok({ name: region.value.record.name });
}
