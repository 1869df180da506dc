import type { RefusalAnswer } from '@idunn/client';
import { withoutIds } from '@idunn/client/timeline';
import { remedyFor } from '@idunn/client/words';
import type { ReactNode } from 'react';
import { useRoute } from 'wouter';
import { adviceFor } from './advice.ts';
import { PageShortcut } from './shortcut.tsx';
import { shortcutFor } from './shortcuts.ts';
import { usePlaced } from './use-place.ts';

/** Renders a message from the daemon, with the text between backticks as code. */
export function Prose({ text }: { readonly text: string }) {
  const pieces = usePlaced(text).split(/`([^`]+)`/);
  const shortcut = shortcutFor(text);
  return (
    <>
      {pieces.map((piece, index) => (index % 2 === 0 ? withoutIds(piece) : <code key={index}>{piece}</code>))}
      {shortcut && <PageShortcut {...shortcut} />}
    </>
  );
}

type AdviceProps = Pick<RefusalAnswer, 'code' | 'remedy'> & { readonly target?: string; readonly children?: ReactNode };

/**
 * Tells the user what to do about a refusal. If the page has its own advice, the daemon's remedy moves under “Details”,
 * where `children` also appear.
 */
export function Advice({ code, remedy, target, children }: AdviceProps) {
  const [, shown] = useRoute('/services/:target');
  const advice = adviceFor(code, remedy);
  const full = <Prose text={remedyFor(target ?? shown?.target ?? '_fleet', remedy)} />;
  return (
    <>
      <p>{advice ?? full}</p>
      {(advice ?? children) && (
        <details>
          <summary>Details</summary>
          {advice && <p>{full}</p>}
          {children}
        </details>
      )}
    </>
  );
}

export function Refusal({ refusal: { code, reason, remedy, detail } }: { readonly refusal: RefusalAnswer }) {
  const { lastLines } = (detail ?? {}) as { lastLines?: unknown };
  return (
    <div className="notice bad" role="alert">
      <p className={/^[a-z]+ /.test(reason) ? 'sentence' : undefined}>
        <Prose text={reason} />
      </p>
      {Array.isArray(lastLines) && lastLines.length > 0 && <pre>{lastLines.join('\n')}</pre>}
      <Advice code={code} remedy={remedy}>
        <pre>
          {code}
          {'\n'}
          {typeof detail === 'string' ? detail : JSON.stringify(detail ?? undefined, null, 2)}
        </pre>
      </Advice>
    </div>
  );
}
