import { MachineSilent } from '@idunn/authority';
import { ok } from '@idunn/kernel';
import type { SealSecret } from '@idunn/machine';
import { sealBox } from '@idunn/system';
import type { DaemonContext } from '../../core/context.ts';

/** Encrypts stored secrets to the key that a machine joined with. The connection may be unencrypted. */
export const sealSecretFor =
  ({ secrets, machines }: Pick<DaemonContext, 'secrets' | 'machines'>, machine: string): SealSecret =>
  async (secret) => {
    const value = await secrets.read(secret.storedFor, secret.name);
    if (!value.ok) return value.refusal.code === 'secret-not-set' ? ok({ ...secret, box: null }) : value;
    const key = machines.entry(machine)?.publicKey ?? null;
    if (key === null) throw new MachineSilent(machine);
    return ok({ ...secret, box: sealBox(key, value.value.toString('base64')) });
  };
