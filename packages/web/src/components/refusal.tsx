import type { RefusalAnswer } from '@idunn/client';
import { withoutIds } from '@idunn/client/timeline';

/** Renders a message from the daemon, with the text between backticks as code. */
export const Prose = ({ text }: { readonly text: string }) =>
  text
    .split(/`([^`]+)`/)
    .map((piece, index) => (index % 2 === 0 ? withoutIds(piece) : <code key={index}>{piece}</code>));

export function Refusal({ refusal: { code, reason, remedy, detail } }: { readonly refusal: RefusalAnswer }) {
  const { lastLines } = (detail ?? {}) as { lastLines?: unknown };
  return (
    <div className="notice bad" role="alert">
      <p className={/^[a-z]+ /.test(reason) ? 'sentence' : undefined}>
        <Prose text={reason} />
      </p>
      <p>
        <Prose text={remedy} />
      </p>
      {Array.isArray(lastLines) && lastLines.length > 0 && <pre>{lastLines.join('\n')}</pre>}
      <details>
        <summary>Details</summary>
        <pre>
          {code}
          {'\n'}
          {typeof detail === 'string' ? detail : JSON.stringify(detail ?? undefined, null, 2)}
        </pre>
      </details>
    </div>
  );
}
