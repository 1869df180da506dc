import type { AuthorizationAnswer } from '@idunn/client';
import { table } from '../render/table.ts';

/** The lines that show one authorization. */
export const authorizationLines = (one: AuthorizationAnswer): string[] =>
  table([
    ['authorized', one.repeated ? `${one.target}, as before` : one.target],
    ['commit', one.commit],
    ['build', one.build ?? 'any build'],
    ['valid', `from ${one.notBefore} until ${one.notAfter}`],
    ['key id', one.keyId],
    ['sequence', `${one.sequence}`],
    ['digest', one.digest],
  ]);
