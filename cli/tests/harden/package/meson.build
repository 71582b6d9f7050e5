project('seats', 'c')
seats = shared_library('seats', 'seats.c', install: true, install_rpath: '/opt/seats')
executable('tool', 'tool.c', link_with: seats, install: true)
test('booking', executable('booking', 'test.c', link_with: seats))
