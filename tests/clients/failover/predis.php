<?php
// For each line of input, writes it through Sentinel with Predis, reads it from a replica, and prints it.
//
// usage: php predis.php TOKEN SENTINEL...

declare(strict_types=1);

require 'Predis/autoload.php';

$sentinels = array_map(fn (string $address): string => "tcp://$address?timeout=5", array_slice($argv, 2));
$options = ['replication' => 'sentinel', 'service' => 'mymaster', 'parameters' => ['password' => $argv[1]]];
$writer = new Predis\Client($sentinels, $options);
$reader = new Predis\Client($sentinels, $options);
while (($line = fgets(STDIN)) !== false) {
    $writer->set('line', $line);
    echo $reader->get('line');
}
