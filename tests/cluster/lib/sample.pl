# An HTTP server that starts in milliseconds. It uses no module, because the image has none.
#   /            BUILD HOSTNAME
#   /health      the same, or 503 from a build whose name begins with "sick"
#   /env/NAME    a variable
#   /file/PATH   a file
#   /say/TEXT    prints the text
#   /exit        ends with 1
# A build named "crash…" ends at its start. One named "bad…" is healthy, and answers all else with 500.
my $build = 'BUILD_NAME';
$| = 1;
die "$build cannot start\n" if $build =~ /^crash/;

my ($AF_INET, $SOCK_STREAM, $SOL_SOCKET, $SO_REUSEADDR) = (2, 1, 1, 2);
socket(my $server, $AF_INET, $SOCK_STREAM, 0);
setsockopt($server, $SOL_SOCKET, $SO_REUSEADDR, 1);
bind($server, pack('Snx12', $AF_INET, $ARGV[0])) or die "cannot listen: $!\n";
listen($server, 128);
print "$build listens\n";

sub answer {
  my ($path) = @_;
  return ($build =~ /^sick/ ? 503 : 200, "$build $ENV{HOSTNAME}") if $path eq '/health';
  return (200, $ENV{$1}) if $path =~ m{^/env/(.+)};
  if ($path =~ m{^/file(/.+)}) {
    open(my $file, '<', $1) or return (404, "$!");
    return (200, join('', <$file>));
  }
  print "$1\n" if $path =~ m{^/say/(.+)};
  exit 1 if $path eq '/exit';
  return ($build =~ /^bad/ ? 500 : 200, "$build $ENV{HOSTNAME}");
}

# At SIGTERM it answers what has arrived and then ends, as most servers do.
my ($stopping, %clients, %received);
$SIG{TERM} = sub { $stopping = 1 };
$SIG{PIPE} = 'IGNORE';
while (1) {
  my $readable = '';
  vec($readable, $_, 1) = 1 for fileno($server), keys %clients;
  my $count = select($readable, undef, undef, $stopping ? 0 : 1);
  last if $stopping && $count == 0;
  next if $count <= 0;
  for my $id (grep { vec($readable, $_, 1) } keys %clients) {
    my $open = sysread($clients{$id}, $received{$id}, 65536, length $received{$id});
    while ($open && $received{$id} =~ s/^\S+ (\S+)(.*?)\r\n\r\n//s) {
      my ($path, $headers) = ($1, $2);
      $open = !$stopping && $headers !~ /^connection: close/mi;
      my ($status, $body) = answer($path);
      my $head = "HTTP/1.1 $status -\r\ncontent-length: " . length("$body") . ($open ? '' : "\r\nconnection: close");
      syswrite($clients{$id}, "$head\r\n\r\n$body");
    }
    delete $clients{$id}, delete $received{$id} unless $open;
  }
  if (vec($readable, fileno($server), 1) && accept(my $client, $server)) { $clients{fileno $client} = $client }
}
print "$build stops\n";
