$settings: refresh: "always"
