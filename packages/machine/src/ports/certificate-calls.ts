import type { CertificatePort } from '@idunn/host';
import { z } from 'zod';
import { count, done, list, name, nothing, object, text } from './common-shapes.ts';
import type { CallRows } from './row.ts';

const ms = z.number();
const challenge = z.enum(['http-01', 'tls-alpn-01']);
const fault = {
  code: z.enum([
    'acme-not-configured',
    'certificate-authority-unreachable',
    'certificate-name-unproven',
    'certificate-not-stored',
    'certificate-rate-limited',
    'certificate-refused',
  ]),
  reason: text,
  notBeforeMs: ms.nullable(),
};
const failure = object({ ...fault, directory: text, atMs: ms, count });
const issued = object({
  file: text,
  serial: text,
  validFromMs: ms,
  expiresAtMs: ms,
  origin: object({ directory: text, challenge, atMs: ms }).nullable(),
  dnsOrigin: object({ directory: text, challenge: z.literal('dns-01'), atMs: ms }).exactOptional(),
});
const authority = object({ directory: text, contact: text.nullable(), caFile: text.nullable() });
const box = object({ ephemeral: text, encrypted: text });
const about = () => ({});

export const certificates: CallRows<CertificatePort> = {
  names: { args: z.tuple([]), answer: list(name), about },
  read: {
    args: z.tuple([name]),
    answer: object({ certificate: issued.nullable(), failure: failure.nullable(), openOrder: text.nullable() }),
    about,
  },
  order: {
    args: z.tuple([object({ authority, name, challenges: list(challenge) })]),
    answer: z.union([
      object({ kind: z.literal('issued') }),
      object({ kind: z.literal('cancelled') }),
      object({ kind: z.literal('fault'), ...fault }),
    ]),
    about: ({ authority: { caFile } }) => ({ paths: caFile === null ? [] : [caFile] }),
    long: 'shared',
  },
  noteFailure: { args: z.tuple([name, failure]), answer: nothing, about },
  remove: { args: z.tuple([name]), answer: nothing, about },
  send: { args: z.tuple([name, text]), answer: box.nullable(), about, optional: true },
  receive: { args: z.tuple([name, box]), answer: z.boolean(), about, optional: true },
  reload: { args: z.tuple([]), answer: done('reloaded'), about },
  addresses: { args: z.tuple([]), answer: list(text), about },
};
