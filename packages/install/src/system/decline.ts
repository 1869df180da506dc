import type { Answer, RefusalAnswer } from '@idunn/client';
import { type Code, catalogue } from '@idunn/kernel';

/** A refusal by the command itself. The remedy defaults to the catalogue's. */
export const decline = (
  code: Code,
  reason: string,
  more: Partial<Pick<RefusalAnswer, 'remedy' | 'detail'>> = {},
): Answer<never> => ({ ok: false, refusal: { code, reason, remedy: catalogue[code].remedy, ...more } });
