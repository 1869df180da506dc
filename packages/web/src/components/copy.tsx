import { useEffect, useState } from 'react';
import { after } from '../clock.ts';

const SAID_MS = 1_500;

/** A button that copies `text`. `label` names the text for a screen reader. */
export function Copy({ text, label }: { readonly text: string; readonly label?: string }) {
  const [said, setSaid] = useState<string | null>(null);
  useEffect(() => (said === null ? undefined : after(SAID_MS, () => setSaid(null))), [said]);
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text);
      setSaid('Copied');
    } catch {
      // Browsers deny clipboard access to a remote page without TLS, so let the user copy by hand.
      window.prompt('Copy this:', text);
    }
  };
  return (
    <button type="button" className="quiet small" aria-label={`Copy ${label ?? text}`} onClick={() => void copy()}>
      <span aria-live="polite">{said ?? 'Copy'}</span>
    </button>
  );
}

/** The first characters of a digest, a commit or an id. The whole value is its tooltip. */
export function Digest({ value, length = 7 }: { readonly value: string; readonly length?: number }) {
  return (
    <code className="digest" title={value}>
      {value.replace(/^.*sha256[:-]/, '').slice(0, length)}
    </code>
  );
}
