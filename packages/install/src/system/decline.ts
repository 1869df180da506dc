import type { Answer, RefusalAnswer } from '@idunn/client';
import { type Code, catalogue } from '@idunn/kernel';

/** A refusal of the command's own, with the catalogue's remedy unless a more exact one is at hand. */
export const decline = (
  code: Code,
  reason: string,
  more: Partial<Pick<RefusalAnswer, 'remedy' | 'detail'>> = {},
): Answer<never> => ({ ok: false, refusal: { code, reason, remedy: catalogue[code].remedy, ...more } });
