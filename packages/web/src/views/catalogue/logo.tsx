import type { CatalogueApp } from '@idunn/client';
import { useEffect, useRef, useState } from 'react';
import { get } from '../../api.ts';

/** The logos that this tab has fetched, as `data:` URLs by the app's id. */
const fetched = new Map<string, string>();

/**
 * An app's logo, or its first letter. The logo is fetched only while it is in view, so that a quick scroll through the
 * list queues no requests. It is only ever the source of an `<img>`, where an SVG runs no script and loads nothing.
 */
export function Logo({ app: { id, name, hasLogo } }: Readonly<{ app: CatalogueApp }>) {
  const tile = useRef<HTMLSpanElement>(null);
  const [dataUrl, setDataUrl] = useState(fetched.get(id));
  const [isBroken, setBroken] = useState(false);
  useEffect(() => {
    if (!hasLogo || dataUrl !== undefined || tile.current === null) return undefined;
    let asking: AbortController | undefined;
    async function load(signal: AbortSignal): Promise<void> {
      const logo = await get<{ dataUrl: string }>(`/v1/catalogue/logo?app=${encodeURIComponent(id)}`, signal);
      if (!logo.ok) return;
      fetched.set(id, logo.value.dataUrl);
      setDataUrl(logo.value.dataUrl);
    }
    const observer = new IntersectionObserver((changes) => {
      asking?.abort();
      if (changes.at(-1)?.isIntersecting !== true) return;
      asking = new AbortController();
      void load(asking.signal);
    });
    observer.observe(tile.current);
    return () => {
      observer.disconnect();
      asking?.abort();
    };
  }, [id, hasLogo, dataUrl]);
  return (
    <span ref={tile} className="app-logo" aria-hidden>
      {dataUrl === undefined || isBroken ? (
        name.charAt(0).toUpperCase()
      ) : (
        <img src={dataUrl} alt="" onError={() => setBroken(true)} />
      )}
    </span>
  );
}
