// The variables by which Coolify's templates ask for a generated value, or for their own address. The forms are those
// of `generateEnvValue` in bootstrap/helpers/shared.php of github.com/coollabsio/coolify.
import type { Refusal } from '@idunn/kernel';
import { z } from 'zod';

export type GeneratedForm =
  | { readonly kind: 'characters'; readonly alphabets: readonly string[]; readonly length: number }
  | { readonly kind: 'bytes'; readonly encoding: 'base64' | 'hex'; readonly count: number }
  /** A JSON Web Token for Supabase, signed with the variable `key`. */
  | { readonly kind: 'token'; readonly role: string; readonly key: string };

const LOWER = 'abcdefghijklmnopqrstuvwxyz';
const DIGITS = '0123456789';
const ALPHANUMERIC = [LOWER, LOWER.toUpperCase(), DIGITS];
/**
 * Passwords get fewer symbols than in Coolify, because templates put passwords into URLs and shell commands without
 * quoting.
 */
const SYMBOLS = '-_.!';

const GENERATED = /^SERVICE_([A-Z][A-Z\d]*)_(?:(32|64|128)_)?\w{1,64}$/;
const ADDRESS = /^SERVICE_(URL|FQDN)_(\w{1,64}?)(?:_([1-9]\d{0,4}))?$/;

/** The form of value that a variable's name asks for, or `null` if it asks for no generated value. */
export function generatedFormOf(name: string): GeneratedForm | null {
  const [, command, digits = '32'] = GENERATED.exec(name) ?? [];
  const size = Number(digits);
  switch (command) {
    // Despite its name, BASE64 is plain random text.
    case 'BASE64':
    case 'PASSWORD':
      return { kind: 'characters', alphabets: ALPHANUMERIC, length: size };
    case 'PASSWORDWITHSYMBOLS':
      return { kind: 'characters', alphabets: [...ALPHANUMERIC, SYMBOLS], length: size };
    case 'USER':
    case 'LOWERCASEUSER':
      return { kind: 'characters', alphabets: [LOWER, DIGITS], length: 16 };
    case 'REALBASE64':
      return { kind: 'bytes', encoding: 'base64', count: size };
    case 'HEX':
      return { kind: 'bytes', encoding: 'hex', count: size / 2 };
    case 'SUPABASEANON':
      return { kind: 'token', role: 'anon', key: 'SERVICE_PASSWORD_JWT' };
    case 'SUPABASESERVICE':
      return { kind: 'token', role: 'service_role', key: 'SERVICE_PASSWORD_JWT' };
    default:
      return null;
  }
}

export interface AddressVariable {
  /** The part that `SERVICE_URL_APP_3000` and `SERVICE_FQDN_APP` share. */
  readonly label: string;
  /** The port in the container. */
  readonly port: number | null;
}

export function addressVariableOf(name: string): AddressVariable | null {
  const [, , label, port] = ADDRESS.exec(name) ?? [];
  return label === undefined ? null : { label, port: Number(port) <= 65_535 ? Number(port) : null };
}

/** A `SERVICE_FQDN_*` is the URL without its scheme. */
export const addressValue = (name: string, url: string): string =>
  name.startsWith('SERVICE_FQDN_') ? url.replace(/^\w+:\/\//, '') : url;

const request = z.object({
  generated: z.array(z.string().regex(GENERATED)).max(256),
  /** The path after the service's address, by variable. */
  addresses: z.record(z.string().regex(ADDRESS), z.string().regex(/^(?:\/[\w./~-]*)?$/)),
  /** The further website whose address a variable gets. Any other gets that of the first. */
  websites: z.record(z.string().regex(ADDRESS), z.string()).optional(),
});

/** The variables that a template asks for, and that the binding lacks. */
export type TemplateRequest = z.infer<typeof request>;

/** Planning refuses a template that lacks variables, and names them in the refusal's `detail`. */
export const templateRequestIn = ({ detail }: Refusal): TemplateRequest | null =>
  z.object({ templateRequest: request }).safeParse(detail).data?.templateRequest ?? null;
