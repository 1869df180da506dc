import { resolve } from 'node:path';
import { shellLine } from '@idunn/install/shell';
import { type CommonOptions, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { type FleetRelocation, relocateFleet } from '../edge/relocate.ts';
import { EXIT } from '../exit.ts';
import { printJson, printLines } from '../render/print.ts';

/** `idunn --fleet FROM relocate TO`. It can be repeated, also after an interruption. */
export async function relocate(
  environment: Environment,
  directory: string,
  { fleet, json }: Required<CommonOptions>,
): Promise<number> {
  const answer = await relocateFleet(resolve(environment.directory, fleet), resolve(environment.directory, directory));
  if (!answer.ok) return refuse(environment, json, answer.refusal);
  if (json) printJson(environment, { schema: 'idunn.relocation/v1', ...answer.value });
  else printLines(environment.out, render(answer.value));
  return EXIT.done;
}

function render({ from, to, moved, linked, rewritten }: FleetRelocation): readonly string[] {
  const idunn = shellLine(['idunn', '--fleet', to]);
  return [
    moved ? `Moved the fleet from ${from} to ${to}.` : `The fleet is already in ${to}.`,
    ...(linked ? [`  left a link at ${from} for the programs that run`] : []),
    ...rewritten.map((file) => `  wrote the new path into ${file}`),
    'Next:',
    `  ${idunn} upgrade`,
    `  ${idunn} up SERVICE    for each service; until then one with a user of its own cannot restart`,
    'Then reboot, or end the router, which uses the link until it starts anew. Delete the link only after that.',
  ];
}
