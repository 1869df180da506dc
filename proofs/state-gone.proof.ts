import { join } from 'node:path';
import { makeFleet } from '../tests/e2e/lib/fleet.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { claim, type Proof, spread } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';
import { ACCIDENTS, type Accident, NO_MOUNT } from './lib/state-gone/disk.ts';
import { addServices, type Service } from './lib/state-gone/services.ts';
import { ROWS, Trials } from './lib/state-gone/trials.ts';

const PHASES = [
  'planned',
  'materialized',
  'sealed',
  'expected-published',
  'activation-issued',
  'candidate-started',
  'activation-observed',
  'warming',
  'incumbent-fenced',
  'write-lease-granted',
  'ready-observed',
  'route-published',
  'route-observed',
  'fence-cleared',
  'draining',
] as const;
const QUICK_PHASES = ['sealed', 'incumbent-fenced', 'write-lease-granted'] as const;
const INCIDENT_WITHIN_MS = 10_000;

const accidentAt = (index: number): Accident => ACCIDENTS[index % ACCIDENTS.length] ?? 'detached';

export const proof: Proof = {
  name: 'state-gone',
  promise: 'A state that was there and is gone is never replaced by an empty one.',
  skip: NO_MOUNT,
  run: ({ quick, note }) =>
    withScope(async (scope) => {
      const fleet = await makeFleet(scope);
      const services = await addServices(fleet, scope);
      const [notes, ghostlight] = services;
      const trials = new Trials(fleet);
      await fleet.daemon();
      for (const service of services) await fill(trials, service);
      notes.disk.keep('swapped', ghostlight.disk.root);
      ghostlight.disk.keep('swapped', notes.disk.root);

      const phases = quick ? QUICK_PHASES : PHASES;
      const accidents = quick ? (['detached'] as const) : ([...ACCIDENTS, 'database deleted'] as const);
      for (const [turn, service] of services.entries()) {
        for (const accident of accidents) {
          note(`${service.target}: ${accident}, before each command`);
          await trials.beforeCommands(service, accident);
        }
        for (const [index, phase] of phases.entries()) {
          const accident = accidentAt(index + 2 * turn);
          note(`${service.target}: ${accident}, in ${phase}`);
          await trials.inPhase(service, accident, phase);
        }
      }
      note('a bigger disk, a restore and --new-state');
      const rowsAfter = await waysOut(trials, notes, join(fleet.work, 'notes.tar.gz'));

      const { startedEmpty, faults, refused, struck, cameBack } = trials;
      const incidentMs = spread(trials.incidentMs);
      const commands = 7 * accidents.length * services.length;
      return {
        figures: { startedEmpty: startedEmpty.length, refused, struck, cameBack, incidentMs, rowsAfter },
        claims: [
          claim(
            `nothing served or succeeded without its state (${startedEmpty.join('; ')})`,
            startedEmpty.length === 0,
          ),
          claim(`each refusal named the ways out, and every row came back (${faults.join('; ')})`, faults.length === 0),
          claim(`${commands} commands were refused (${refused})`, refused === commands),
          claim(
            `the state went in ${phases.length} phases (${trials.phases.size})`,
            trials.phases.size === phases.length,
          ),
          claim(`each loss was an incident within 10 s (${incidentMs.max} ms)`, incidentMs.max <= INCIDENT_WITHIN_MS),
          claim(
            'a bigger disk and a restore need no flag, and --new-state starts empty',
            rowsAfter.moved === ROWS && rowsAfter.restored === ROWS && rowsAfter.newState === 0,
          ),
        ],
      };
    }),
};

/** A first state under the same name is kept as the older one. The second gets rows, and a release to go back to. */
async function fill(trials: Trials, service: Service): Promise<void> {
  const { target, disk } = service;
  await trials.deploy(service);
  await trials.must('down', target);
  disk.keep('swapped with an older state', disk.root);
  await trials.must('remove', target, '--delete-state', '--no-backup', '--confirm', target);
  await trials.deploy(service);
  for (let row = 0; row < ROWS; row++) await service.write(`row-${row}`);
  await trials.deploy(service);
}

/** The rows that are served after each. */
async function waysOut(trials: Trials, service: Service, backup: string) {
  const { target, disk } = service;
  const rows = async (): Promise<number> =>
    (await until(
      () => service.rows(),
      (count) => count !== null,
    )) ?? -1;
  await trials.must('down', target);
  disk.replaceByCopy();
  await trials.must('up', target);
  const moved = await rows();
  await trials.must('backup', target, '--to', backup);
  disk.suffer('detached');
  await trials.must('restore', target, '--from', backup);
  const restored = await rows();
  disk.suffer('mounted over');
  await trials.must('up', target, '--new-state');
  return { moved, restored, newState: await rows() };
}
