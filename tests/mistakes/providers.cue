package shop

import "pravo.dev/providers/hashicorp/random"

$random: random.#Provider

#Pet: $random.#Resource.random_pet
