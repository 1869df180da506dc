import { quoted } from '@idunn/config/toml';
import { comment, paragraphs } from './toml.ts';

/** The first keys of every new `fleet.toml`. */
export const firstFleetKeys = (id: string): string =>
  [
    'schema = "idunn.fleet/v1"',
    '# Part of every signed message; never change it.',
    `id = ${quoted(id)}`,
    '# Without a terminal, as in CI, a deployment prints the same steps as at a terminal.',
    'progress = "stages"',
  ].join('\n');

/** Renders a personal fleet. Everything is in one directory, unless `runtime` or `releases` is absolute. */
export function fleetText(id: string, runtime: string, releases = 'releases'): string {
  return paragraphs([
    comment(
      'A fleet: the services that one daemon manages. Written by idunn init; all fields: docs/reference/fleet.md.',
    ),
    firstFleetKeys(id),
    [
      '# Directories for records and keys, sockets, sealed releases, logs and the cache.',
      '[directories]',
      'state = "state"',
      `runtime = ${quoted(runtime)}`,
      `releases = ${quoted(releases)}`,
      'logs = "logs"',
      'cache = "cache"',
    ].join('\n'),
    '# Private ports of the services, a few for each.\n[ports]\nfrom = 20_000\nto = 20_999',
  ]);
}
