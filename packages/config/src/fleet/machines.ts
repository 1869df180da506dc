import { isIP } from 'node:net';
import { isPrivateAddress } from '@idunn/kernel';
import { z } from 'zod';
import { addressOf } from '../binding/graph.ts';
import { absolutePath, nameOf } from '../document/fields.ts';

export const machineName = nameOf('a machine');

const isAddress = (text: string): boolean =>
  /^(?:[\d.]+|\[[\da-f:.]+\]):[1-9]\d{0,4}$/i.test(text) &&
  isIP(addressOf(text).host) !== 0 &&
  addressOf(text).port <= 65_535;

/** The `[machines]` of fleet.toml: where the daemon listens for agents. */
export const machinesTable = z
  .strictObject({
    listen: z.string().refine(isAddress, { message: 'an IP address and a port, as "10.8.0.1:7443"', abort: true }),
    /** The URL that agents connect to, if it differs from the listen address. */
    url: z
      .url({ protocol: /^wss?$/, error: 'a ws or wss URL' })
      .max(300)
      .optional(),
    cert_file: absolutePath.optional(),
    key_file: absolutePath.optional(),
  })
  .superRefine(({ listen, url, cert_file, key_file }, context) => {
    const addIssue = (field: string, message: string): void =>
      context.addIssue({ code: 'custom', path: [field], message });
    const { host } = addressOf(listen);
    const isSecure = cert_file !== undefined;
    if (isSecure !== (key_file !== undefined)) {
      addIssue(isSecure ? 'cert_file' : 'key_file', 'cert_file and key_file go together');
    } else if (!isSecure && !isPrivateAddress(host)) {
      addIssue('listen', 'a private or loopback address; any other needs cert_file and key_file');
    } else if (url === undefined && /^[0.:]+$/.test(host)) {
      addIssue('listen', 'a single address, unless url says what agents dial');
    } else if (isSecure && url?.startsWith('ws:') === true)
      addIssue('url', 'a wss URL, because there is a certificate');
  });

export type MachinesSettings = z.infer<typeof machinesTable>;
