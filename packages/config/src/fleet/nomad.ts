import { z } from 'zod';
import { absolutePath, word } from '../document/fields.ts';

const isOrigin = (address: string): boolean => URL.parse(address)?.href === `${URL.parse(address)?.origin}/`;

/** The `[nomad]` of fleet.toml: how the Nomad agent of this machine is reached. */
export const nomadTable = z
  .strictObject({
    address: z
      .url({ protocol: /^https?$/, error: 'an http or https URL', abort: true })
      .refine(isOrigin, 'only scheme, host and port, such as https://127.0.0.1:4646')
      .default('http://127.0.0.1:4646'),
    namespace: z
      .string()
      .regex(/^[a-z0-9-]{1,128}$/i, 'the name of a Nomad namespace')
      .default('default'),
    /** A private file with the ACL token; never the token itself. */
    token_file: absolutePath.optional(),
    ca_file: absolutePath.optional(),
    cert_file: absolutePath.optional(),
    key_file: absolutePath.optional(),
    server_name: word.min(1).max(253).optional(),
  })
  .refine(({ cert_file, key_file }) => !cert_file === !key_file, 'cert_file and key_file go together')
  .refine(
    ({ address, ca_file, cert_file, server_name }) => /^https/i.test(address) || !(ca_file ?? cert_file ?? server_name),
    'ca_file, cert_file and server_name need an https address',
  );

export type NomadSettings = z.infer<typeof nomadTable>;

export const nomadSettingsOf = ({ nomad }: { readonly nomad?: NomadSettings }): NomadSettings =>
  nomad ?? nomadTable.parse({});
