const NETWORKS = ['dokploy-network', 'coolify'];

/**
 * Explains a missing proxy network. A file from Dokploy or Coolify joins the network of that tool's proxy, which a new
 * server does not have.
 */
export function ProxyNetwork({ grants }: { readonly grants: readonly { readonly grant: string }[] }) {
  const name = NETWORKS.find((one) => grants.some(({ grant }) => grant === `external-network:${one}`));
  if (name === undefined) return null;
  return (
    <p>
      Idunn does not need the network <code>{name}</code>. Remove it from the file, unless the app reaches another
      project through it.
    </p>
  );
}
