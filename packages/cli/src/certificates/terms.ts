import type { Answer } from '@idunn/client';
import { subcodeOf } from '@idunn/kernel/messages';
import type { Context } from '../context.ts';
import { agrees } from '../render/confirm.ts';

/** Sends a request. If it needs consent to the certificate authority's terms, asks for that and sends it again. */
export async function withConsent<T>(
  { environment, json }: Context,
  hasAgreed: boolean | undefined,
  send: (agreeToTerms: boolean) => Promise<Answer<T>>,
): Promise<Answer<T>> {
  const answer = await send(hasAgreed === true);
  if (answer.ok || json || subcodeOf(answer.refusal) !== 'terms-not-agreed') return answer;
  return (await agrees(environment, `${answer.refusal.reason} Do you agree?`)) ? send(true) : answer;
}
