add_subdirectory(fuzz)
add_subdirectory(groups)
add_subdirectory(metadata)
add_subdirectory(transactions)
