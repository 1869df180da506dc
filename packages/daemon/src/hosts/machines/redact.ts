import type { Host } from '@idunn/host';
import { refusalOfAgent } from './refusals.ts';

/** F30: only the host knows the secrets. If it does not answer, the reason replaces the text. */
export const redactOn = ({ upkeep }: Host, target: string, activation: string, text: string): Promise<string> =>
  upkeep.redact(target, activation, text).catch((fault: unknown) => {
    const why = refusalOfAgent(fault)?.reason ?? 'Its secrets could not be taken out.';
    return `${why} The detail is in idunn incidents ${target}`;
  });
