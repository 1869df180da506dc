import assert from 'node:assert/strict';
import { copyFile } from 'node:fs/promises';
import { type Answer, createClient } from '@idunn/client';
import { contradicts, type Feature, refusedCell, type TargetPlace } from '@idunn/config';
import type { Fleet } from './fleet.ts';
import type { Minio } from './minio.ts';
import type { Server } from './server.ts';

type Operator = Pick<Fleet, 'idunn' | 'client'>;
/** Answers `null` if the command worked, and otherwise what it said. */
type Trial = (operator: Operator, target: string) => Promise<string | null>;

const said = (answer: Answer<unknown>): string | null =>
  answer.ok ? null : `${answer.refusal.reason} ${answer.refusal.remedy}`;

const commands =
  (...lines: readonly string[]): Trial =>
  async (operator, target) => {
    for (const line of lines) {
      const { code, out, err } = await operator.idunn(...line.replace('TARGET', target).split(' '));
      if (code !== 0) return (out + err).replaceAll(/\s+/g, ' ');
    }
    return null;
  };

/** The rows of the table of combinations that a command asks for. */
const COMMAND_ROWS = {
  maintenance: commands('maintenance on TARGET', 'maintenance off TARGET'),
  'access-log': commands('logs TARGET --access'),
  backup: commands('backup TARGET'),
  offsite: commands('offsite backup'),
  exec: commands('exec TARGET -- sh -c :'),
  async export({ client }, target) {
    const found = await client.releases(target);
    return said(found.ok ? await client.exportBuild(found.value.releases[0]?.build ?? '') : found);
  },
  /** Idunn runs the target already. The daemon says so only where it could adopt one. */
  async adopt({ client }, target) {
    const answer = await client.adopt({ action: 'plan', target });
    return !answer.ok && answer.refusal.code === 'adopt-target-busy' ? null : said(answer);
  },
  keys: commands('key rotate TARGET'),
} satisfies Partial<Record<Feature, Trial>>;

/** Runs each command on a target that serves. It must work, or be refused with the way out that the table names. */
export async function tryCommandCells(
  operator: Operator,
  target: string,
  places: readonly TargetPlace[],
): Promise<void> {
  const wrong: string[] = [];
  for (const [feature, trial] of Object.entries(COMMAND_ROWS) as [Feature, Trial][]) {
    if (places.some((place) => contradicts(feature, place))) continue;
    const [cell, refusal] = [refusedCell(feature, places), await trial(operator, target)];
    const isRight = cell === null ? refusal === null : refusal?.includes(cell.wayOut) === true;
    if (!isRight) wrong.push(`${feature}: ${refusal ?? 'it worked'}`);
  }
  assert.deepEqual(wrong, []);
}

/** The same in the fleet that `idunn setup` made on a server, which can reach `minio`. */
export async function tryCommandCellsOn(
  server: Server,
  minio: Minio,
  target: string,
  places: readonly TargetPlace[],
): Promise<void> {
  await copyFile(minio.credentialsFile, server.path('/root/bucket'));
  await server.sh(`idunn offsite init ${minio.url}/offsite --credentials-file /root/bucket --key /root/offsite.key`);
  const client = createClient(server.path('/run/idunn/main/operator.sock'));
  await tryCommandCells({ client, idunn: (...words) => server.run(['idunn', ...words]) }, target, places);
}
