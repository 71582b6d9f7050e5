#!/usr/bin/perl
# memcached-reload.pl SERVER test|stress RELOADS
#
# Starts memcached on a socket in a temporary folder, and logs in while its authentication file is reloaded (SIGHUP; the server reloads
# at most once a second). The file alternates between two users, and one's name with the other's password must always be refused.
# `test` logs in at leisure, as a test suite would. `stress` keeps the workers busy comparing long names.
# Prints the counts as JSON, and fails if a login got the wrong answer.
use strict;
use warnings;
use File::Temp 'tempdir';
use IO::Socket::UNIX;
use Time::HiRes qw(sleep time);

my ($server, $mode, $reloads) = @ARGV;
die "usage: $0 SERVER test|stress RELOADS\n" unless @ARGV == 3 && $mode =~ /^(test|stress)$/;
my $stress = $mode eq 'stress';
my $folder = tempdir(CLEANUP => 1);
my @users = map { $_ x ($stress ? 230 : 5) } qw(a b);
my @passwords = qw(apple bread);

sub install {
    my ($turn) = @_;
    open my $file, '>', "$folder/next" or die "$folder/next: $!";
    print $file "$users[$turn]:$passwords[$turn]\n" x ($stress ? 7 : 1), "admin:always\n";
    close $file and rename "$folder/next", "$folder/users" or die "$folder/users: $!";
}

sub dial {
    for (1 .. 1000) {
        return IO::Socket::UNIX->new(Peer => "$folder/socket") || do { sleep 0.02; next };
    }
    die "$server does not listen\n";
}

sub login { return "set auth 0 0 " . length("@_") . "\r\n@_\r\n" }

# Pipelined logins do not get an answer each, so a `version` request behind them tells whether any was accepted.
sub accepted {
    my ($socket) = @_;
    print $socket "version\r\n";
    while (my $answer = <$socket>) {
        return 1 if $answer =~ /^VERSION/;
        return 0 if $answer =~ /unauthenticated/;
    }
    die "$server closed a connection\n";
}

install(0);
my $pid = fork // die "fork: $!";
if (!$pid) {
    open STDOUT, '>', '/dev/null';
    exec $server, qw(-u root -t 4 -s), "$folder/socket", '-Y', "$folder/users" or die "$server: $!";
}
END { kill 'KILL', $pid if $pid }

my @sockets = map { dial() } 1 .. 4;
my ($batch, $logins, $wrong) = ($stress ? 600 : 1, 0, 0);
for my $reload (1 .. $reloads) {
    my $turn = $reload % 2;
    install($turn);
    kill 'HUP', $pid;
    my $mixed = login($users[1 - $turn], $passwords[$turn]) x $batch;
    my $deadline = time + 30;
    while (1) {
        print {$_} $mixed for @sockets;
        for my $socket (@sockets) {
            ($wrong, $socket) = ($wrong + 1, dial()) if accepted($socket);
        }
        $logins += $batch * @sockets;
        my $probe = dial();
        print $probe login($users[$turn], $passwords[$turn]);
        last if accepted($probe);
        die "$server does not reload\n" if time > $deadline;
        sleep 0.02 unless $stress;
    }
}
kill 'TERM', $pid;
waitpid $pid, 0;
$pid = 0;
die "$server ended with status $?\n" if $?;
print qq({"reloads": $reloads, "logins": $logins, "wrong": $wrong}\n);
exit($wrong > 0);
