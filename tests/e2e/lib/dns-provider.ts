import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { appendFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import type { Fleet, Scope } from './fleet.ts';
import { NO_PEBBLE, type Pebble } from './pebble.ts';

const LEGO_5 = process.env['IDUNN_TEST_LEGO_5'];
const LEGO = LEGO_5 ?? '/usr/bin/lego';

/** The reason to skip, or `false`. */
export const NO_LEGO = NO_PEBBLE || (existsSync(LEGO) ? false : 'the Debian package lego is not installed');
export const DNS_TOKEN = 'the-right-dns-token';

/**
 * Names Pebble and a real lego in fleet.toml. In Cloudflare's place, lego calls a provider on loopback, which checks
 * the token and sets the record in Pebble's DNS server.
 */
export async function useDnsProvider(scope: Pick<Scope, 'after'>, fleet: Fleet, pebble: Pebble): Promise<void> {
  const server = createServer((request, response) => {
    const login = atob(request.headers.authorization?.slice('Basic '.length) ?? '');
    if (login !== `token:${DNS_TOKEN}`) return void response.writeHead(403).end(`Invalid ${login}`);
    void json(request).then(async (record) => {
      const { fqdn, value } = record as { fqdn: string; value: string };
      await pebble.setText(fqdn, request.url === '/present' ? value : null);
      return response.end();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  scope.after(async () => void server.close());
  const program = join(fleet.work, 'lego');
  const script = `#!/bin/bash
export HTTPREQ_ENDPOINT=http://127.0.0.1:${(server.address() as AddressInfo).port} HTTPREQ_POLLING_INTERVAL=1
export HTTPREQ_USERNAME=token HTTPREQ_PASSWORD="$CF_DNS_API_TOKEN"
exec ${LEGO} "\${@/#--dns=*/--dns=httpreq}"
`;
  await writeFile(program, script, { mode: 0o755 });
  // Pebble's DNS server has no NS records, by which lego would find the zone's servers.
  const lego = [
    program,
    `--dns.resolvers=${pebble.dns}`,
    LEGO_5 ? '--dns.propagation.disable-ans' : '--dns.disable-cp',
  ];
  const contact = LEGO_5 ? '' : 'contact = "ada@example.org"\n';
  await appendFile(
    join(fleet.directory, 'fleet.toml'),
    `${pebble.fleetTable}${contact}lego = ${JSON.stringify(lego)}\n`,
  );
}
