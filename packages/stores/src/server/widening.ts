const INTEGERS = ['tinyint', 'smallint', 'mediumint', 'integer', 'bigint'];

/** Splits a type as PostgreSQL prints it, such as `numeric(10,2)`. */
function parse(type: string): { readonly base: string; readonly size: number; readonly scale: number } {
  const [modifier = '', size = 'Infinity', scale = '0'] = /\((\d+)(?:,(-?\d+))?\)/.exec(type) ?? [];
  const base = type === 'text' ? 'character varying' : type.replace(modifier, '');
  return { base, size: Number(size), scale: Number(scale) };
}

/** Whether the type `to` holds every value of the type `from`, as the same kind of value. */
export function widens(from: string, to: string): boolean {
  if (from.endsWith('[]') && to.endsWith('[]')) return widens(from.slice(0, -2), to.slice(0, -2));
  if (INTEGERS.includes(from)) return INTEGERS.indexOf(to) >= INTEGERS.indexOf(from);
  if (from === 'real') return to === 'double precision';
  const old = parse(from);
  const next = parse(to);
  if (old.base !== next.base) return false;
  // Six digits are the most that a time has, and the default.
  if (/^(?:time|timestamp|interval)\b/.test(old.base)) return next.size >= Math.min(old.size, 6);
  if (!['character varying', 'bit varying', 'numeric', 'varchar', 'decimal'].includes(old.base)) return false;
  return next.size === Infinity || (next.scale >= old.scale && next.size - next.scale >= old.size - old.scale);
}
