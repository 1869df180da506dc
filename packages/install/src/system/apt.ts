/**
 * One shell line that installs the packages in `$packages`, and prints only a failure. It waits for apt's lock, because
 * a new cloud server is often still updating itself. It ignores a failed update, because the old lists may have the
 * packages. It suspends Ubuntu's needrestart, which would restart other services.
 */
export const APT_INSTALL = [
  'export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1',
  'apt="apt-get -q -y -o DPkg::Lock::Timeout=300"',
  'log=$({ $apt update || true; $apt install --no-install-recommends $packages; } 2>&1 < /dev/null) || ' +
    '{ printf %s "$log" | tail -n 12 >&2; exit 1; }',
].join('; ');
