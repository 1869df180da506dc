import type { Refusal } from '@idunn/kernel';
import type { RegionMachineView, RegionView } from '../model/view.ts';
import type { Trouble } from '../ports/claims.ts';
import type { SeenMember } from '../ports/roster.ts';
import { isAlive } from './room.ts';

/** A shorter absence, such as a daemon restart or a brief bucket outage, raises no incident. */
const TROUBLE_AFTER_MS = 30_000;

export interface TroubleFacts {
  readonly view: Omit<RegionView, 'troubles'>;
  readonly displaced: string | null;
  /** What stops this daemon from acting, or its scale program from working. */
  readonly refusals: readonly (Refusal | null)[];
  readonly unreadable: readonly string[];
  /** The exceptions from the region's periodic work. */
  readonly faults: readonly (string | null)[];
  /** By machine: why the provider's driver could not prove that it is off. */
  readonly endFailures: ReadonlyMap<string, { readonly because: string }>;
}

/**
 * Problems that the operator should see. No detail contains a time, so a problem stays the same while its cause does.
 */
export function memberTroubles(facts: TroubleFacts): Trouble[] {
  const { view, displaced, refusals, unreadable, faults, endFailures } = facts;
  const localTrouble = (code: string, detail: string): Trouble => ({ subject: view.machine, code, detail });
  const isBucketAway = (view.bucket.awayForMs ?? 0) >= TROUBLE_AFTER_MS;
  const servicesWaitingFor = ({ name }: RegionMachineView): string[] =>
    view.services.filter(({ home, wanted }) => home === name && wanted === 'running').map(({ service }) => service);
  return [
    ...(displaced === null ? [] : [localTrouble('machine-displaced', displaced)]),
    ...refusals.flatMap((refusal) => (refusal === null ? [] : [localTrouble(refusal.code, refusal.reason)])),
    ...faults.flatMap((fault) =>
      fault === null ? [] : [localTrouble('engine-fault', `The region's engine failed: ${fault}.`)],
    ),
    ...(isBucketAway
      ? [localTrouble('bucket-unreachable', `The region's bucket does not answer: ${view.bucket.problem}.`)]
      : []),
    ...(unreadable.length === 0
      ? []
      : [localTrouble('region-format', `This version cannot read ${unreadable.join(', ')}.`)]),
    ...view.machines
      .filter(
        ({ name, state, silentForMs }) =>
          name !== view.machine && state === 'silent' && silentForMs >= TROUBLE_AFTER_MS,
      )
      .filter((machine) => servicesWaitingFor(machine).length > 0)
      .map((machine) => ({
        subject: machine.name,
        code: 'machine-silent',
        detail: describeSilence(
          machine,
          servicesWaitingFor(machine).join(', '),
          endFailures.get(machine.name)?.because,
        ),
      })),
  ];
}

/** Reports the live members that the Auto Scaling group does not know, except spare ones that scaling gave back. */
export const foreignTroubles = (peers: readonly SeenMember[]): Trouble[] =>
  peers
    .filter((peer) => isAlive(peer) && peer.member.wanted !== 'left' && !peer.member.isSpare)
    .flatMap(({ member: { name }, doubt }) =>
      doubt?.kind === 'foreign' ? { subject: name, code: 'member-foreign', detail: `${name} ${doubt.because}.` } : [],
    );

function describeSilence(
  { name, routerAnswers }: RegionMachineView,
  services: string,
  failure: string | undefined,
): string {
  if (routerAnswers === true)
    return `${name} sends no heartbeats, but its router answers. The copies of ${services} age.`;
  const driver = failure === undefined ? '' : ` The end driver proved nothing: ${failure}.`;
  return `${name} is silent but not confirmed off, so nobody takes ${services}.${driver}`;
}
