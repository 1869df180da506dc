import { type ReactNode, useEffect, useRef } from 'react';

/** A button that reveals further buttons. Any other click closes it, and so does Escape. */
export function Menu({ label, children }: { readonly label: string; readonly children: ReactNode }) {
  const menu = useRef<HTMLDetailsElement>(null);
  useEffect(() => {
    const listening = new AbortController();
    const { signal } = listening;
    const close = (): void => menu.current?.removeAttribute('open');
    addEventListener('click', ({ target }) => target !== menu.current?.firstChild && close(), { signal });
    addEventListener('keydown', ({ key }) => key === 'Escape' && close(), { signal });
    return () => listening.abort();
  }, []);
  return (
    <details ref={menu} className="menu">
      <summary className="button">{label}</summary>
      <div className="card">{children}</div>
    </details>
  );
}
