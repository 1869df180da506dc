import { useAnswer } from '../../api.ts';

/** The checkbox `terms`, which a fleet's first certificate needs. */
export const Terms = () => (
  <label>
    <input required type="checkbox" name="terms" /> Get certificates from Let’s Encrypt. I agree to{' '}
    <a href="https://letsencrypt.org/repository/" target="_blank" rel="noreferrer">
      its terms
    </a>
  </label>
);

/** Shows the terms checkbox only if the server has no certificate authority yet. */
export function TermsIfNeeded() {
  const answer = useAnswer<{ readonly hasAuthority: boolean }>('/v1/wildcards');
  return answer === null || (answer.ok && answer.value.hasAuthority) ? null : <Terms />;
}
