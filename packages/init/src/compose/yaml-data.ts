import { type Document, isAlias, isCollection, isPair, visit } from 'yaml';

/** Far more than the largest real compose files have, and little enough to expand within a second. */
const NODE_LIMIT = 500_000;

/**
 * The document as plain data. Throws if its aliases make it huge or endless.
 *
 * The library's own limit multiplies the uses of nested anchors. It refuses ordinary files, in which twenty services
 * share their defaults, so this one measures the result.
 */
export function dataOf(document: Document): unknown {
  if (expandedSize(document) > NODE_LIMIT) throw new Error('its aliases contain themselves, or repeat too much');
  // The round trip gives each use of an anchor its own copy.
  return JSON.parse(JSON.stringify(document.toJS({ maxAliasCount: -1 })));
}

/** The number of nodes once every alias is replaced by its anchor's node. */
function expandedSize(document: Document): number {
  const anchors = new Map<string, unknown>();
  const targets = new Map<unknown, unknown>();
  visit(document, {
    Alias: (_, alias) => void targets.set(alias, anchors.get(alias.source)),
    Value: (_, node) => void (node.anchor && anchors.set(node.anchor, node)),
  });

  const sizes = new Map<unknown, number>();
  function sizeOf(node: unknown): number {
    if (isAlias(node)) return sizeOf(targets.get(node));
    if (isPair(node)) return sizeOf(node.key) + sizeOf(node.value);
    if (!isCollection(node)) return 1;
    const known = sizes.get(node);
    if (known !== undefined) return known;
    // A node that is met again before its size is known contains itself.
    sizes.set(node, Number.POSITIVE_INFINITY);
    const size = node.items.reduce((sum: number, item) => sum + sizeOf(item), 1);
    sizes.set(node, size);
    return size;
  }
  return sizeOf(document.contents);
}
