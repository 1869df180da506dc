import { quoted } from '@idunn/config/toml';
import { comment, paragraphs } from './toml.ts';

/** Renders a personal fleet. Everything is in one directory, unless `runtime` or `releases` is absolute. */
export function fleetText(id: string, runtime: string, releases = 'releases'): string {
  return paragraphs([
    comment(
      'A fleet: the services that one daemon manages. Written by idunn init; all fields: docs/reference/fleet.md.',
    ),
    `schema = "idunn.fleet/v1"\n# Part of every signed message; never change it.\nid = ${quoted(id)}`,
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
